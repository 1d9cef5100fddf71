# One boot sector that counts its writes and its boots in the next sector. counting_guest.py defines TICKS, REPORTS and CACHES.
#
# It drives its virtio disk itself, through the legacy ports, and sleeps while it waits. The BIOS would spin, so each hanging
# disk would cost a whole processor. All data lies outside the code's page, where QEMU would check each write.

    .code16
    .set RING, 0x8000                   # the last 256 descriptors; only the first three of the queue are used
    .set OFFERED, RING + 0x1002         # how many requests the guest has made,
    .set FINISHED, RING + 0x2002        # and how many the disk has answered
    .set REQUEST, RING + 0x5000
    .set RESULT, REQUEST + 16
    .set SECTOR, REQUEST + 512
    .set IO_QUEUE, 8; .set IO_QUEUE_SIZE, 12; .set IO_NOTIFY, 16; .set IO_STATUS, 18; .set IO_INTERRUPT, 19

start:
    cli
    cld
    xor %ax, %ax
    mov %ax, %ds
    mov %ax, %es
    mov %ax, %ss
    mov $0x7000, %sp
    mov $RING, %di
    mov $0x6000, %cx
    rep stosb
    movw $REQUEST, RING
    movb $16, RING + 8
    movl $0x10001, RING + 12            # the next descriptor, and the flags
    movw $SECTOR, RING + 16
    movw $512, RING + 24
    movl $0x20003, RING + 28
    movw $RESULT, RING + 32
    movb $1, RING + 40
    movb $2, RING + 44
    movb $1, REQUEST + 8                # the sector's number

    # BP gets the ports of the first virtio disk.
    mov $0xB102, %ax
    mov $0x1001, %cx
    mov $0x1AF4, %dx
    xor %si, %si
    int $0x1A
    mov $0xB109, %ax
    mov $0x10, %di
    int $0x1A
    and $0xFC, %cl
    mov %cx, %bp

    # Reset it. With CACHES, accept the feature FLUSH. Without that, QEMU flushes after each write.
    lea IO_STATUS(%bp), %dx
    xor %eax, %eax
    out %al, %dx
    mov $3, %al
    out %al, %dx
    lea 4(%bp), %dx
    mov $(CACHES << 1), %ah
    mov $0, %al
    out %eax, %dx
    # QEMU 10.0.13 makes the queue 1,024 entries long, instead of 256. The queue then begins earlier, and so do the descriptors.
    lea IO_QUEUE_SIZE(%bp), %dx
    in %dx, %ax
    shl $4, %ax
    mov $(RING + 0x1000), %di
    sub %ax, %di
    mov %di, %ax
    mov $RING, %si
    mov $48, %cx
    rep movsb
    shr $12, %ax
    lea IO_QUEUE(%bp), %dx
    out %eax, %dx
    lea IO_STATUS(%bp), %dx
    mov $7, %al
    out %al, %dx

    movl $(0x7C00 + timer - start), 8 * 4
    movl $(0x7C00 + answered - start), 0x72 * 4
    movl $(0x7C00 + answered - start), 0x73 * 4
    # Show the power button in its register. Its interrupt stays masked.
    mov $0x602, %dx
    mov $0x100, %ax
    out %ax, %dx

    call transfer
    incl SECTOR + 4
    movb $1, REQUEST                    # all further requests write
    movb $1, 28 - 48(%di)               # DI points behind the three descriptors
again:
    incl SECTOR
    call transfer
    .if REPORTS
    mov $0x3F8, %dx
    mov SECTOR, %al
    out %al, %dx
    .endif
    mov $TICKS, %cx
1:  hlt
    loop 1b
    mov $0x600, %dx
    in %dx, %ax
    test $1, %ah
    jz again
    mov $0x604, %dx                     # power off
    mov $0x2000, %ax
    out %ax, %dx
    jmp again

# Repeats the request until it succeeds. A failed write may have landed, so a guest without reports takes a new number.
failed:
    .if !REPORTS
    incl SECTOR
    .endif
    hlt
transfer:
    lea IO_INTERRUPT(%bp), %dx
    in %dx, %al
    mov $0xF3, %al                      # a PCI card has interrupt 10 or 11
    out %al, $0xA1
    incw OFFERED
    lea IO_NOTIFY(%bp), %dx
    xor %ax, %ax
    cli
    out %ax, %dx
    mov OFFERED, %ax
    sti
1:  hlt
    cmp FINISHED, %ax
    jne 1b
    cmpb $0, RESULT
    jne failed
    ret

answered:
    push %ax
    mov $0xFF, %al
    out %al, $0xA1
    mov $0x20, %al
    out %al, $0xA0
    pop %ax
timer:
    push %ax
    mov $0x20, %al
    out %al, $0x20
    pop %ax
    iret

    .org 510
    .byte 0x55, 0xAA
