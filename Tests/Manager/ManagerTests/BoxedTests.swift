import DaemonAPI
import Testing

@Suite("Large values behind a reference")
struct BoxedTests {
    @Test("a change of a copy leaves the original as it was, and equal values are equal")
    func valueSemantics() {
        let original = Boxed(wrappedValue: [1])
        var copy = original
        copy.wrappedValue.append(2)
        #expect(original.wrappedValue == [1])
        #expect(copy != original)
        copy.wrappedValue = [1]
        #expect(Set([copy, original]).count == 1)
    }
}
