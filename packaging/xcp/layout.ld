/* Additions to the linker's default layout of the bundle. It differs from the daemon's own layout.ld, because here the
   command line is in the same file, and the statefile is never on iSCSI or NFS. */
SECTIONS {
    /* Code that the daemon's real-time threads never execute. It is locked into memory only once it is used. */
    .text.cold : {
        hf_cold_start = .;
        */holdfast.build/*(.text .text.*)
        */ArgumentParser.build/*(.text .text.*)
        */AdminProtocol.build/*(.text .text.*)
        */FailoverPlanner.build/*(.text .text.*)
        */AdminJSON.build/*(.text .text.*)
        */StatefileISCSI.build/*(.text .text.*)
        */StatefileNFS.build/*(.text .text.*)
        *libFoundationEssentials.a:*(.text .text.*)
        *lib_FoundationCollections.a:*(.text .text.*)
        *libswift_RegexParser.a:*(.text .text.*)
        *libswift_Concurrency.a:*(.text .text.*)
    }
    .eh_frame_hdr : { *(.eh_frame_hdr) }
    .eh_frame : { *(.eh_frame) hf_cold_end = .; }
} INSERT AFTER .text;
