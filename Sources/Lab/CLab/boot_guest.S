// The whole operating system of a lab guest under libvirt: one boot sector, in 16-bit code of the PC's BIOS.
//
// Disk 0x80 belongs to the host. Sector 0 is this code, and sector 1 is a record that names the host and its
// boot. Disk 0x81 is the VM's disk on the lab's shared storage: 1,024 records of one sector each. The guest
// finds the highest number there and writes the next one on every ninth timer tick, twice a second. It retries
// a failed write with the same number. It rereads the host's sector for each record, so a migrated guest
// names its new host. The power button shuts it down.
//
// Where things are in memory: code 0x7C00, record 0x8000, sectors that are searched 0x10000.

#if defined(__x86_64__)
    .section .rodata
    .balign 16
    .globl clab_boot_guest
clab_boot_guest:
    .code16
#define AT(label) (0x7C00 + label - clab_boot_guest)
#define COUNTER 0x8019 // after "holdfast-guest/1 counter="
#define RUN 0x8028     // after ten digits and " run="

#define WAITED 0x8200  // timer ticks since the guest last did something
    // The BIOS keeps its disk queues in pages where its start-up code was. QEMU checks each write there against
    // its translations of that code. Copying the area onto itself drops them.
    cli
    movw $0xE000, %ax
    movw %ax, %ds
    movw %ax, %es
    xorw %si, %si
    xorw %di, %di
    movw $0x4000, %cx
    rep movsl

    xorw %ax, %ax
    movw %ax, %ds
    movw %ax, %es
    movw %ax, %ss
    movw $0x7000, %sp
    sti

    // The run's name: the time of day and the processor's clock.
    movb $2, %ah
    int $0x1A
    movw %dx, %ax
    shll $16, %eax
    movw %cx, %ax
    movw $AT(run), %di
    call hexadecimal
    rdtsc
    call hexadecimal

    // The highest number on the disk: up to 16 reads of 64 sectors; ten digits compare as text.
search:
    movw $0x1000, AT(packet_segment)
    movw $0, AT(packet_offset)
    movw $64, AT(packet_count)
    movb $0x42, %ah
    call machine_disk
    jc search
    pushw %es
    movw $0x1000, %ax
    movw %ax, %es
    xorw %bx, %bx
sector:
    cmpw $0x6F68, %es:(%bx) // "ho"
    jne next_sector
    leaw 25(%bx), %di
    movw $AT(highest), %si
    movw $10, %cx
    repe cmpsb
    jae next_sector
    // The one on the disk is higher: it is kept.
    leaw 25(%bx), %si
    movw $AT(highest), %di
    movw $10, %cx
copy:
    movb %es:(%si), %al
    movb %al, (%di)
    incw %si
    incw %di
    loop copy
next_sector:
    addw $512, %bx
    cmpw $0x8000, %bx
    jne sector
    // The records have no gaps, so an empty last sector ends the search.
    cmpw $0x6F68, %es:0x7E00
    popw %es
    jne found
    addw $64, AT(packet_block)
    cmpw $1024, AT(packet_block)
    jne search

found:
    // From ten digits to a number.
    xorl %eax, %eax
    movw $AT(highest), %si
    movw $10, %cx
digit:
    imull $10, %eax, %eax
    movzbl (%si), %edx
    leal -48(%eax, %edx), %eax
    incw %si
    loop digit
    movl %eax, AT(number)

    // Make the power button visible in its status register, without an interrupt.
    movb $0xFF, %al
    outb %al, $0xA1
    movw $0x602, %dx
    movw $0x100, %ax
    outw %ax, %dx

    movw $0, AT(packet_segment)
    movw $0x8000, AT(packet_offset)
    movb $0, WAITED
    movl $AT(timer), 8 * 4
next_number:
    incl AT(number)
again:
    // After an error, the BIOS has put the number of transferred sectors there.
    movw $1, AT(packet_count)
    movzbw AT(ticks), %cx
pause:
    movb %ch, WAITED
    hlt
    loop pause
    movw $0x600, %dx
    inw %dx, %ax
    testb $1, %ah
    jnz power_off
    movw $1, AT(packet_block)
    movb $0x42, %ah
    movb $0x80, %dl
    call disk
    jc again
    movw $AT(run), %si
    movw $RUN, %di
    movw $16, %cx
    rep movsb
    movl AT(number), %eax
    movw $(COUNTER + 9), %di
    movw $10, %cx
decimal:
    xorl %edx, %edx
    movl $10, %ebx
    divl %ebx
    addb $48, %dl
    movb %dl, (%di)
    decw %di
    loop decimal
    movw AT(number), %ax
    andw $1023, %ax
    movw %ax, AT(packet_block)
    movw $0x4300, %ax
    call machine_disk
    jc again
    jmp next_number

power_off:
    movw $0x604, %dx
    movw $0x2000, %ax
    outw %ax, %dx
    hlt
    jmp power_off

machine_disk:
    movb $0x81, %dl
disk:
    movb $0, WAITED
    movw $AT(packet), %si
    int $0x13
    ret

// The BIOS spins while it waits for a disk. After 0.3 s, this lets it run only one tick in 20.
timer:
    pushw %ax
    movb $0x20, %al
    outb %al, $0x20
    popw %ax
    incb %cs:WAITED
    cmpb $7, %cs:WAITED
    jne awake
    sti
asleep:
    hlt
    cmpb $26, %cs:WAITED
    jb asleep
    movb $6, %cs:WAITED
awake:
    iret
// EAX as eight digits at DI, which moves on.
hexadecimal:
    movw $8, %cx
nibble:
    roll $4, %eax
    movb %al, %bl
    andb $15, %bl
    addb $48, %bl
    cmpb $58, %bl
    jb store
    addb $39, %bl
store:
    movb %bl, (%di)
    incw %di
    loop nibble
    ret

highest: .ascii "0000000000"
run: .ascii "0000000000000000"
    .balign 4
number: .long 0
packet: .byte 16, 0
packet_count: .word 0
packet_offset: .word 0
packet_segment: .word 0
packet_block: .long 0, 0

    // Timer ticks per record. A test with many guests raises it in its copy of the sector.
    .org clab_boot_guest + 509, 0
ticks: .byte 9
    .byte 0x55, 0xAA
#else
// Other processors have no PC BIOS. The lab detects the empty sector and reports it.
    .section .rodata
    .globl clab_boot_guest
clab_boot_guest:
    .fill 512, 1, 0
#endif
    .section .note.GNU-stack, "", @progbits
