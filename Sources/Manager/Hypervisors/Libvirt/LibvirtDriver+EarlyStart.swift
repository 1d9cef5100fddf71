import LinuxPlatform
package import ManagerAPI
import PoolModel

/// Finds out how the process `pid` could be shut out of the file at `path`.
///
/// It may block.
package typealias DiskFenceFinder =
    @Sendable (_ path: String, _ pid: Int32) throws(EarlyStartObstacle) -> DiskFence

/// What the driver keeps about one domain for early starts.
struct EarlyStartState {
    var fences: DiskFences?
    /// When the disks are looked at next; `distantFuture` while that is under way.
    var surveyAt = MonotonicInstant.distantPast
    /// The state of the domain that was looked at last.
    var surveyed: DomainXML?
    /// When libvirt may be asked to raise the links; `distantFuture` while it has not answered.
    var raiseAt = MonotonicInstant.distantPast
    /// Why libvirt did not raise them.
    var linkError: String?
}

extension LibvirtDriver: EarlyStarter {
    /// How often the disks of a VM that starts early are looked at while nothing seems to change.
    private static let surveyInterval = TimeSpan.seconds(30)

    package func raiseLinks(_ order: GuestSpec) {
        guard let run = runs[order.id], run.record.hasLinksDown, let state = lives[run.record.uuid]?.state,
            let definition = try? DomainXML(order.definition)
        else { return }
        let devices = state.tree.linksToRaise(for: definition.tree).map(\.document)
        guard !devices.isEmpty else {
            (run.record.hasLinksDown, run.early.linkError) = (false, nil)
            // After a failed write, the next run of the manager comes here again.
            try? files.write(run.record)
            return
        }
        guard clock.now() >= run.early.raiseAt, let connection = watch.connection else { return }
        run.early.raiseAt = .distantFuture
        let (answers, watch, uuid) = (answers, watch, run.record.uuid)
        queue.add {
            var failure: LibvirtError?
            for device in devices {
                do throws(LibvirtError) { try connection.updateDevice(device, of: uuid) } catch {
                    failure = error
                }
            }
            answers.put(Answers.Letter(uuid: uuid, orderID: order.orderID, answer: .early(.raised(failure))))
            watch.look()
        }
    }

    /// Keeps the fences of a running domain up to date.
    func surveyDisks(of run: DomainRun, _ state: DomainXML?, _ now: MonotonicInstant) {
        guard inspector.startsEarly(run.record.uuid) else {
            return (run.early.fences, run.early.surveyed) = (nil, nil)
        }
        guard let state, let connection = watch.connection, run.early.surveyAt < .distantFuture,
            now >= run.early.surveyAt || state != run.early.surveyed
        else { return }
        (run.early.surveyAt, run.early.surveyed) = (.distantFuture, state)
        let (answers, record, findFence) = (answers, run.record, findFence)
        diskQueue.add {
            let fences = StartChecks(domain: state, connection: connection).fences(
                record.process?.pid,
                findFence
            )
            answers.put(
                Answers.Letter(uuid: record.uuid, orderID: record.orderID, answer: .early(.surveyed(fences)))
            )
        }
    }

    func take(_ answer: Answers.Early, for run: DomainRun) {
        switch answer {
        case .surveyed(let fences):
            (run.early.fences, run.early.surveyAt) = (fences, clock.now() + LibvirtDriver.surveyInterval)
        case .raised(let failure):
            (run.early.linkError, run.early.raiseAt) = (failure?.description, clock.now() + .seconds(1))
        }
    }
}

extension StartChecks {
    /// How the emulator `pid` could be shut out of everything that it writes to.
    func fences(_ pid: Int32?, _ find: DiskFenceFinder) -> DiskFences {
        if let obstacle = domain.earlyStartObstacle { return DiskFences(obstacle: obstacle) }
        guard let pid else { return DiskFences(obstacle: "its emulator's process is not known") }
        var paths = domain.firmware.map { (name: $0, path: $0) }
        for disk in domain.disks where disk.isWritable {
            guard let identity = disk.identity else { continue }
            guard let path = try? path(of: disk) else {
                return DiskFences(obstacle: "its disk \(identity) is not a file of its host")
            }
            paths.append((identity, path))
        }
        var fences = DiskFences()
        do throws(EarlyStartObstacle) {
            for (name, path) in paths { fences.byDisk[name] = try find(path, pid) }
        } catch { return DiskFences(obstacle: String(error.description.prefix(300))) }
        return fences
    }
}
