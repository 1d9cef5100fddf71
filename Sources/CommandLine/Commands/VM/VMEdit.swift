import ArgumentParser
import FoundationEssentials
import ManagerAPI
import PoolModel

struct VMEdit: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "edit",
        abstract: "Edit the definition of a VM of the process driver, from its next start.",
        discussion: """
            The editor is VISUAL, EDITOR or 'editor'. If the pool refuses the result, your text is kept in a file.
            Change a libvirt VM with 'virsh' or any other tool, on its home.

            EXAMPLE: holdfast vm edit database
            EXAMPLE: holdfast vm edit database --print >database.json
            EXAMPLE: holdfast vm edit database --file database.json
            """,
        shouldDisplay: false
    )

    @Flag(name: .customLong("print"), help: "Only print the definition.")
    var prints = false

    @Option(help: "Take the new definition from this file; '-' for standard input.", completion: .file())
    var file: String?

    @Argument(help: "The VM.")
    var name: String

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard !prints || file == nil && !output.json else {
            throw ValidationError("--print goes with neither --file nor --json")
        }
    }

    func run() throws {
        if let path = self.file {
            try redefine(name, NewDefinition(text: TextFile.read(path), basedOn: nil))
            return try showObstacles(of: name)
        }
        let former = try connection.ask(.manager, VMDefinitionCommand(vm: name))
        guard !prints else { return print(former.text, terminator: "") }
        let file = FileManager.default.temporaryDirectory.path + "/holdfast-\(UUID().uuidString).json"
        try TextFile.write(former.text, to: file)
        do throws(CommandFailure) {
            let before = try TextFile.read(file)
            try TextFile.edit(file)
            let text = try TextFile.read(file)
            if text == before {
                try output.say("nothing was changed")
            } else {
                try redefine(name, NewDefinition(text: text, basedOn: former.basedOn))
            }
        } catch { throw CommandFailure(error.status, "\(error.message); your text is in \(file)") }
        try? FileManager.default.removeItem(atPath: file)
        try showObstacles(of: name)
    }
}

struct VMRename: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "rename",
        abstract: "Rename a VM of the process driver; for libvirt, use 'virsh domrename'.",
        discussion: """
            EXAMPLE: holdfast vm rename database customers
            """,
        shouldDisplay: false
    )

    @Argument(help: "The VM.")
    var name: String

    @Argument(help: "The new name.")
    var newName: String

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        var change = VMSettingsChange(name: name)
        change.newName = newName
        try request(change)
    }
}

extension RequestCommand {
    fileprivate func redefine(_ name: String, _ definition: NewDefinition) throws(CommandFailure) {
        var change = VMSettingsChange(name: name)
        change.definition = definition
        try request(change)
    }
}
