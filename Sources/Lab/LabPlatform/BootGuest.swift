import CLab

/// The boot sector that is the whole system of a libvirt guest of the lab; see boot_guest.S.
package enum BootGuest {
    /// Its 512 bytes; all zero on a processor that it was not written for.
    package static var code: [UInt8] {
        // SAFETY: a constant array of 512 bytes.
        unsafe Array(UnsafeBufferPointer(start: clab_boot_guest_code(), count: 512))
    }
}
