# The option ROM of a guest's NE2000 card: it sends one broadcast frame at every timer tick, about 18 per second.
# The frame has the card's address and the EtherType 0x88B5, which IEEE 802 leaves to experiments.
# The script that builds it adds the padding and the checksum.

    .code16
    .byte 0x55, 0xAA, 1
    jmp start
    .org 0x18
    .word pci_data
    .org 0x20
pci_data:
    .ascii "PCIR"
    .word 0x10EC, 0x8029, 0, 0x18, 0, 2, 1, 0, 0x8000, 0

.macro put register, value
    movw %cs:port, %dx
    addw $\register, %dx
    movb $\value, %al
    outb %al, %dx
.endm

start:
    pushaw
    pushw %ds
    # The card's ports, from its first base address register.
    movw $0xB102, %ax
    movw $0x10EC, %dx
    movw $0x8029, %cx
    xorw %si, %si
    int $0x1A
    movw $0xB109, %ax
    movw $0x10, %di
    int $0x1A
    andw $0xFFFC, %cx
    movw %cx, %cs:port

    # The card's address is in every second byte of the first twelve of its memory.
    put 0, 0x22
    put 14, 0
    put 8, 0
    put 9, 0
    put 10, 12
    put 11, 0
    addw $5, %dx
    movw $(frame + 6), %di
read:
    inb %dx, %al
    movb %al, %cs:(%di)
    inb %dx, %al
    incw %di
    cmpw $(frame + 12), %di
    jne read

    # The frame goes to page 0x40, and is sent as 60 bytes.
    put 8, 0
    put 9, 0x40
    put 10, 14
    addw $6, %dx
    movw $frame, %si
    movw $14, %cx
    rep outsb %cs:(%si), (%dx)
    put 4, 0x40
    put 5, 60
    put 6, 0

    pushw $0
    popw %ds
    movw $tick, 0x1C * 4
    movw %cs, 0x1C * 4 + 2
    popw %ds
    popaw
    lret

tick:
    pushaw
    put 0, 0x26
    popaw
    iret

port:
    .word 0
frame:
    .byte 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0, 0, 0, 0, 0, 0, 0x88, 0xB5
