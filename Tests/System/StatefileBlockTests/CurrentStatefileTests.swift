import Statefile
import Testing

@Suite("The address of a moved statefile")
struct CurrentStatefileTests {
    private let former = FormatBench()

    @Test("a host remembers where it followed, until its configuration says something else")
    func remembers() throws {
        let directory = former.directory
        let (old, new) = (StatefileSource(path: "/old"), try StatefileAddress("nfs://10.0.0.1/new"))
        #expect(try CurrentStatefile.read(in: directory, configured: old) == nil)
        let record = CurrentStatefile(configured: "/old", address: new, sinceUnixSeconds: 12)
        try record.write(in: directory)
        #expect(try CurrentStatefile.read(in: directory, configured: old) == record)
        #expect(try CurrentStatefile.read(in: directory, configured: StatefileSource(new)) == nil)
        #expect(
            try CurrentStatefile.read(in: directory, configured: StatefileSource(path: "/third")) == nil
        )
    }
}
