/* Additions to the linker's default layout of holdfastd. */
SECTIONS {
    /* No real-time thread uses what lies between the two marks. It is locked into memory only once it is used. */
    .text.cold : {
        hf_cold_start = .;
        */AdminProtocol.build/*(.text .text.*)
        */DaemonConfig.build/*(.text .text.*)
        */Logging.build/*(.text .text.*)
        */PoolChange.build/*(.text .text.*)
        */PoolStore.build/*(.text .text.*)
        *libdispatch.a:*(.text .text.*)
        *libswift_Concurrency.a:*(.text .text.*)
        *libswift_RegexParser.a:*(.text .text.*)
    }
    .rodata.cold : { *libswiftCore.a:UnicodeScalarProps.cpp.o(.rodata .rodata.*) }
    .rela.dyn : { *(.rela.dyn) }
    .eh_frame_hdr : { *(.eh_frame_hdr) }
    .eh_frame : { *(.eh_frame) hf_cold_end = .; }
} INSERT AFTER .text;
