/// The persistent reservations of one logical unit (SPC-4, 5.13).
///
/// Holdfast uses the type *write exclusive*: only the connection that holds the reservation can write. With
/// the shared types, LIO confirms PREEMPT AND ABORT while a write is still under way.
package struct SCSIUnit {
    /// The service actions of PERSISTENT RESERVE OUT.
    enum Action: UInt8 {
        case register = 0
        case reserve = 1
        case preempt = 4
        case preemptAndAbort = 5
        case registerAnyway = 6
    }

    private let port: any SCSIPort

    private static let writeExclusive: UInt8 = 1

    package init(_ port: any SCSIPort) { self.port = port }

    // MARK: Asking

    /// The vendor and the product.
    package func model() throws(FencingError) -> String {
        let reply = try read("INQUIRY", [0x12, 0, 0, 0, 36, 0], 36, atLeast: 32)
        guard reply[0] == 0 else { throw FencingError("it is not a disk") }
        let text = String(decoding: reply[8..<32].map { (33...126).contains($0) ? $0 : 32 }, as: UTF8.self)
        return text.split(separator: " ").joined(separator: " ")
    }

    /// The unit's worldwide name, which is the same on every host.
    package func identifier() throws(FencingError) -> String {
        var rest = try read("INQUIRY", [0x12, 1, 0x83, 0, 255, 0], 255, atLeast: 4).dropFirst(4)
        var names: [String] = []
        while rest.count >= 4, case let head = Array(rest.prefix(4)), rest.count >= 4 + Int(head[3]) {
            let digits = rest.dropFirst(4).prefix(Int(head[3])).map {
                ($0 < 16 ? "0" : "") + String($0, radix: 16)
            }
            // These designators belong to the unit, and not to a port.
            if head[1] & 0x3F == 3 { names.append("naa." + digits.joined()) }
            if head[1] & 0x3F == 2 { names.append("eui." + digits.joined()) }
            rest = rest.dropFirst(4 + Int(head[3]))
        }
        guard let name = names.max() else { throw FencingError("it has no worldwide name") }
        return name
    }

    /// Throws if reservations on this unit cannot shut a host out, or must not be used; it changes nothing.
    package func checkFitness() throws(FencingError) {
        if try model() == "IET VIRTUAL-DISK" {
            throw FencingError("tgt serves it, which lets a write under way land after a host was shut out")
        }
        if SCSIUnit.isStatefile(try firstBlock()) {
            throw FencingError("it holds a statefile, which every host must be able to write")
        }
        let abilities = try report(2, atLeast: 6)
        guard abilities[3] & 0x80 == 0 || abilities[4] & 2 != 0 else {
            throw FencingError("it has no reservations of the type 'write exclusive'")
        }
        guard abilities[2] & 1 != 0 else {
            throw FencingError("it forgets reservations when it restarts (no APTPL)")
        }
    }

    /// Whether a device that begins with `bytes` is a statefile.
    package static func isStatefile(_ bytes: [UInt8]) -> Bool { bytes.starts(with: "HFhd".utf8) }

    private func firstBlock() throws(FencingError) -> [UInt8] {
        let reply = try read("READ CAPACITY", [0x25, 0, 0, 0, 0, 0, 0, 0, 0, 0], 8, atLeast: 8)
        let count = Int(min(SCSIUnit.number(reply[4..<8]), 65536))
        return try read("READ", [0x28, 0, 0, 0, 0, 0, 0, 0, 1, 0], count, atLeast: count)
    }

    /// The key that holds the reservation; nil if there is none.
    package func holder() throws(FencingError) -> UInt64? {
        let reply = try report(1, atLeast: 8)
        if SCSIUnit.number(reply[4..<8]) == 0 { return nil }
        guard reply.count >= 22 else { throw FencingError("its report of the reservation is too short") }
        // Another type is never Holdfast's, whatever its key is.
        return reply[21] == SCSIUnit.writeExclusive ? SCSIUnit.number(reply[8..<16]) : 0
    }

    /// The registered keys.
    package func keys() throws(FencingError) -> [UInt64] {
        let reply = try report(0, atLeast: 8)
        let count = min(Int(SCSIUnit.number(reply[4..<8])), reply.count - 8) / 8
        return (0..<count).map { SCSIUnit.number(reply.dropFirst(8 + $0 * 8).prefix(8)) }
    }

    // MARK: Changing

    /// Reserves the unit for this connection, in place of `holder`.
    ///
    /// Returns false, and leaves the reservation alone, if another key has got it meanwhile.
    package func take(as own: ReservationKey, from holder: UInt64?) throws(FencingError) -> Bool {
        let key = own.rawValue
        if holder == key, try change(.reserve, key) { return true }
        guard try change(.registerAnyway, 0, key) else { return false }
        // If this connection held it under an older key, it holds it now.
        if try change(.reserve, key) { return true }
        if let holder, try change(.preempt, key, holder), try change(.reserve, key) { return true }
        _ = try change(.register, key)
        return false
    }

    /// Gives up the registration of this connection and its reservation; false if it does not have `key`.
    package func release(_ key: ReservationKey) throws(FencingError) -> Bool {
        try change(.register, key.rawValue)
    }

    /// Takes the unit from a life that holds it, and returns when no write of that life can land any more.
    ///
    /// The unit stays reserved, because anybody can write to a free one.
    package func shutOut(_ life: ReservationKey) throws(FencingError) {
        let before = try holder()
        guard before == life.rawValue else {
            throw FencingError(
                "the failed host does not hold its reservation; \(before.map(ReservationKey.text) ?? "nobody") does"
            )
        }
        let key = life.barrier.rawValue
        // If the life has given the reservation up meanwhile, the preemption makes none.
        guard try change(.registerAnyway, 0, key), try change(.preemptAndAbort, key, life.rawValue),
            try holder() == key
        else {
            _ = try change(.register, key)
            throw FencingError("its reservation changed while the failed host was being shut out")
        }
    }

    /// PERSISTENT RESERVE OUT; false for a reservation conflict.
    func change(_ action: Action, _ key: UInt64, _ other: UInt64 = 0) throws(FencingError) -> Bool {
        let registers = action == .register || action == .registerAnyway
        let command = [0x5F, action.rawValue, registers ? 0 : SCSIUnit.writeExclusive, 0, 0, 0, 0, 0, 24, 0]
        let keys = [key, other].flatMap { key in
            (0..<8).map { UInt8(truncatingIfNeeded: key >> (56 - 8 * $0)) }
        }
        // APTPL. The newest registration decides for all whether they outlast a restart of the target.
        let data = keys + [0, 0, 0, 0, registers ? 1 : 0, 0, 0, 0]
        let name = registers ? "REGISTER with APTPL" : action == .reserve ? "RESERVE" : "PREEMPT"
        return try exchange(action == .preemptAndAbort ? "PREEMPT AND ABORT" : name, command, data, 0) != nil
    }

    /// Whether this connection may write.
    ///
    /// It writes the first block again, because LIO lets empty writes pass.
    func mayWrite() throws(FencingError) -> Bool {
        try exchange("WRITE", [0x2A, 0, 0, 0, 0, 0, 0, 0, 1, 0], firstBlock(), 0) != nil
    }

    // MARK: Commands

    private func report(_ action: UInt8, atLeast: Int) throws(FencingError) -> [UInt8] {
        try read("PERSISTENT RESERVE IN", [0x5E, action, 0, 0, 0, 0, 0, 8, 0, 0], 2048, atLeast: atLeast)
    }

    private func read(_ name: String, _ command: [UInt8], _ limit: Int, atLeast: Int = 0)
        throws(FencingError) -> [UInt8]
    {
        guard let reply = try exchange(name, command, [], limit) else {
            throw FencingError("another program has reserved it, so it refuses \(name)")
        }
        guard reply.count >= atLeast else { throw FencingError("its answer to \(name) is too short") }
        return reply
    }

    /// Nil for a reservation conflict.
    private func exchange(_ name: String, _ command: [UInt8], _ data: [UInt8], _ limit: Int)
        throws(FencingError) -> [UInt8]?
    {
        for _ in 0..<16 {
            switch try port.send(command, data: data, replyLimit: limit) {
            case .good(let reply): return reply
            case .conflict: return nil
            // UNIT ATTENTION: the unit reports an earlier event, and has not run the command.
            case .check(key: 6, _): continue
            case .check(let key, let code):
                let sense = "sense key \(String(key, radix: 16))h, code \(String(code, radix: 16))h"
                throw FencingError("it refuses \(name) (\(sense))")
            }
        }
        throw FencingError("it answers \(name) only with reports of earlier events")
    }

    private static func number(_ bytes: ArraySlice<UInt8>) -> UInt64 {
        bytes.reduce(0) { $0 << 8 | UInt64($1) }
    }
}
