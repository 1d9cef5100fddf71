import Control

/// The first line of the JSON output.
struct ReplayHead: Encodable {
    let host: String
    let hosts: [String]
    let product: String
    let reason: String
    let savedWallMilliseconds: Int64
    let segments: [UInt64]
    let spanMilliseconds: Int
    let damage: String?
}

/// One step in the JSON output.
struct ReplayLine: Encodable {
    let atMilliseconds: Int
    let bootNanoseconds: Int64
    let wallMilliseconds: Int64
    let step: String
    let orders: [String]
    let decides: Bool
    let verdict: String

    /// Encodes a value as one line of JSON.
    static func json(_ value: some Encodable) -> String {
        // Encoding cannot fail: the values are numbers, Booleans and strings.
        guard let data = try? value.jsonBytes() else { return "{}" }
        return String(decoding: data, as: UTF8.self)
    }
}

/// The last line of the JSON output.
struct ReplayEnd: Encodable {
    let steps: Int
    let different: Int
    let broken: Int
    let isFaithful: Bool
}
