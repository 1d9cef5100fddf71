import ManagerAPI
import Testing

@Suite struct ContentHashTests {
    @Test func itIsFNV1aWith128Bits() {
        #expect(ContentHash.of("") == "6c62272e07bb014262b821756295c58d")
        #expect(ContentHash.of("a") == "d228cb696f1a8caf78912b704e4a8964")
        #expect(ContentHash.of("<name>é</name>") == "0e94dbd7fc68d436268e273198af25c2")
    }
}
