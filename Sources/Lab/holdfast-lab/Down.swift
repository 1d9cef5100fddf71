import ArgumentParser
import LabPlatform
import LabWorld

struct Down: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Stop a lab and remove it. Does nothing if there is no lab."
    )

    @OptionGroup var choice: LabChoice
    @Flag(help: "Keep the lab's directory with its logs and disks.") var keep = false

    func run() throws {
        LabSession.down(directory: choice.path, keepsDirectory: keep)
        Terminal.say("lab '\(choice.id)' is down" + (keep ? "; its directory is \(choice.path)" : ""))
    }
}
