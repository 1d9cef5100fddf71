// The guest of the stand-in for XAPI.
import LabPlatform
import LabWorld

@main
struct GuestMain {
    static func main() {
        let words = Array(CommandLine.arguments.dropFirst())
        do {
            guard let vm = words.first, words.count <= 2 else {
                throw LabError(
                    "usage: holdfast-lab-guest VM [HOST-DIRECTORY]: a guest of holdfast-lab, started by "
                        + "the manager"
                )
            }
            guard let directory = words.dropFirst().first ?? Processes.variable("HOLDFAST_LAB_SELF") else {
                throw LabError("the host's directory is missing: pass it, or set HOLDFAST_LAB_SELF")
            }
            try LabGuest(vm: vm, hostDirectory: directory).run()
        } catch {
            LabDescriptor(duplicating: 2).write(text: "holdfast-lab-guest: \(error)\n")
            Processes.exit(1)
        }
    }
}
