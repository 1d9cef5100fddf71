import ArgumentParser
import ManagerAPI

struct HostSetting: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Name a host's rack, or map its devices for VMs.",
        discussion: """
            KEY= removes a setting. 'holdfast host list' shows them.

            rack=NAME: the rack, room or other group of hosts that can fail together. Rules can keep VMs in \
            different racks, and 'holdfast pool status' says whether the pool survives the loss of each.

            device.NAME=ADDRESS: this host's device of that name, such as 0000:03:00.0, usb:1234:5678, eth3 or \
            /dev/ttyS0. A VM with a passed-through device is bound to its host. After 'holdfast vm set VM \
            devices=NAME' it may restart on every host that maps all its devices. Map its present host, too.

            EXAMPLE: holdfast host set lab1 rack=north device.wan=0000:03:00.0
            """
    )

    @Argument(help: "The host.") var host: String
    @Argument(
        help: ArgumentHelp("One or more settings.", valueName: "key=value"),
        completion: .list(["rack=", HostSpec.devicePrefix])
    )
    var settings: [Assignment]
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        do throws(SettingError) { _ = try HostSpec().applying(settings.byKey) } catch {
            throw ValidationError(error.description)
        }
    }

    func run() throws {
        var change = PoolSettingsChange()
        change.hosts = [host: settings.byKey]
        try request(change)
    }
}
