import ArgumentParser

/// `holdfast vm`: the VMs that the pool manages.
struct VM: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vm",
        abstract: "List, protect, start, stop and migrate VMs.",
        groupedSubcommands: [
            CommandGroup(
                name: "Daily",
                subcommands: [
                    VMList.self, VMShow.self, VMProtect.self, VMRelease.self, VMSet.self, VMStart.self,
                    VMStop.self, VMRestart.self, VMMove.self,
                ]
            ),
            CommandGroup(
                name: "Occasional",
                subcommands: [
                    VMMoveDisk.self, VMTestFailover.self, VMRemove.self, VMAllowStart.self, VMAdmit.self,
                    VMSharedFiles.self,
                ]
            ),
        ]
    )
}
