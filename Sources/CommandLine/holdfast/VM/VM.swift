import ArgumentParser

/// `holdfast vm`: the VMs that the pool manages.
struct VM: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vm",
        abstract: "List, register, start, stop and migrate VMs, and set how they are protected.",
        subcommands: [
            VMList.self, VMSet.self, VMRegister.self, VMStart.self, VMStop.self, VMMove.self, VMRemove.self,
            VMLedger.self, VMDefinition.self, VMEdit.self, VMRedefine.self, VMRename.self,
        ]
    )
}
