import CLab

/// Issues ioctls as a host's program would, for tests of the lab's devices.
package enum DeviceControl {
    /// Issues an ioctl with one int and returns the updated int or the error number.
    package static func call(_ device: LabDescriptor, _ command: UInt, value: Int32) -> Result<
        Int32, DeviceRefusal
    > {
        var number = value
        // SAFETY: the commands used carry exactly one int, which lives during the call.
        let outcome = unsafe clab_ioctl_int(device.number, command, &number)
        return outcome >= 0 ? .success(number) : .failure(DeviceRefusal(errorNumber: -outcome))
    }
}

/// The error number of a device command that failed.
package struct DeviceRefusal: Error, Equatable, Sendable {
    /// The error's code, as in errno.
    package var errorNumber: Int32
}
