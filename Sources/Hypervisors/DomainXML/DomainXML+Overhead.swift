extension DomainXML {
    /// What the emulator takes of the host's memory beside the guest's own, in MiB: an estimate.
    ///
    /// 64 MiB for the program, 8 MiB for each processor, and a 512th of the guest's memory for the tables by
    /// which the kernel finds it; oVirt counts so as well. What a domain really takes may be more or less.
    package var overheadMiB: Int {
        // More processors than any machine can have are a mistake of the definition, and no reason to trap.
        let processors = min(max(1, cpuCount ?? 1), 4096)
        return 64 + 8 * processors + memoryMiB / 512
    }
}
