import ArgumentParser

/// `holdfast vm`: the VMs that the pool manages.
struct VM: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vm",
        abstract: "List, protect, start, stop and migrate VMs.",
        subcommands: [
            VMList.self, VMProtect.self, VMRelease.self, VMAdmit.self, VMSet.self, VMRegister.self,
            VMStart.self, VMStop.self, VMMove.self, VMRemove.self, VMTestFailover.self,
            VMLedger.self, VMDefinition.self, VMEdit.self, VMRedefine.self, VMRename.self,
        ]
    )
}
