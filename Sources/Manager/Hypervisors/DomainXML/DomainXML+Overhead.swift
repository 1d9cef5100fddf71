extension DomainXML {
    /// An estimate of the emulator's memory on top of the guest's own, in MiB.
    ///
    /// Like oVirt, it counts 64 MiB for the program, 8 MiB per processor, and 1/512 of the guest's memory for
    /// page tables. The real figure may be higher or lower.
    package var overheadMiB: Int {
        // Clamp an absurd processor count, so that the sum cannot overflow.
        let processors = min(max(1, cpuCount ?? 1), 4096)
        return 64 + 8 * processors + memoryMiB / 512
    }
}
