import FoundationEssentials
import LinuxPlatform
package import PoolModel

/// A request that one run of `holdfast-ceph` answers, over a connection of its own.
package protocol CephRequest: Codable, Sendable {
    associatedtype Answer: Codable & Sendable
    /// The program's argument that selects this request.
    static var name: String { get }
    var login: CephLogin { get }
}

/// The line of JSON that `holdfast-ceph` prints.
package enum CephReply<Answer: Codable & Sendable>: Codable, Sendable {
    case answer(Answer)
    case error(CephError)
}

/// The only program that links Ceph's libraries (decision 0195).
package enum CephProgram {
    /// The program's path, in a build directory or an installation; throws if it is not installed.
    package static func path() throws(CephError) -> String {
        let places = ["holdfast-ceph", "../libexec/holdfast/holdfast-ceph"].map(OwnProgram.sibling)
        guard let path = places.first(where: SmallFile.exists) else {
            throw CephError(.noProgram, "this host cannot talk to Ceph; install the package holdfast-ceph")
        }
        return path
    }
}

extension CephRequest {
    /// Runs the program and blocks until it answers; at `deadline` the program is killed.
    package func run(until deadline: MonotonicInstant) throws(CephError) -> Answer {
        let path = try CephProgram.path()
        let run: ProgramRun
        do {
            let input = String(decoding: try JSONEncoder().encode(self), as: UTF8.self)
            run = try ProgramRun(path, [Self.name], input: input, deadline: deadline)
        } catch {
            throw CephError(.failed, "\(error); install the package holdfast-ceph again")
        }
        // Ceph's libraries may print lines of their own.
        let lines = run.output.split(separator: "\n")
        for line in lines.reversed() {
            switch try? JSONDecoder().decode(CephReply<Answer>.self, from: Data(line.utf8)) {
            case .answer(let answer): return answer
            case .error(let error): throw error
            case nil: continue
            }
        }
        guard let ending = run.ending else { throw .timeout }
        throw CephError(.failed, "\(path) gave no answer, \(ending): \(lines.last?.prefix(200) ?? "")")
    }
}
