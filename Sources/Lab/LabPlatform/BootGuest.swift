import CLab

/// The boot sector that is the whole system of a libvirt guest of the lab; see boot_guest.S.
package enum BootGuest {
    /// The guest's 512 bytes of code; all zero on an unsupported processor.
    package static var code: [UInt8] {
        // SAFETY: a constant array of 512 bytes.
        unsafe Array(UnsafeBufferPointer(start: clab_boot_guest_code(), count: 512))
    }
}
