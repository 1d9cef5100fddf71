import PoolModel
import StatefileLayout

/// Names the result of validating a record.
enum RejectionWords {
    static func of(_ cause: RecordRejection?) -> String {
        switch cause {
        case nil: "valid"
        case .blank: "blank"
        case .wrongMagic: "wrong-magic"
        case .wrongLength: "wrong-length"
        case .wrongChecksum: "wrong-checksum"
        case .wrongPadding: "wrong-padding"
        case .newerFormat: "newer-format"
        case .otherGeneration: "other-generation"
        case .wrongCode: "wrong-code"
        case .wrongOwner: "wrong-owner"
        case .wrongContent: "wrong-content"
        }
    }
}
