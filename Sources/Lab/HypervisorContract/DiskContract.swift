import ManagerAPI
import PoolModel
package import StorageAccess

/// What every `DiskBackend` must do.
///
/// Unit tests run it on files, loop devices and servers. LVM and NFS need a real kernel, so the integration
/// suite runs it there through `holdfast-storage-probe`.
package enum DiskContract {
    /// The rules that the backend of `place` breaks; empty if it keeps all.
    ///
    /// `kind` is the name of the backend's type. `gone` is a place of that kind that does not work.
    package static func violations(of place: String, kind: String, gone: String) throws(DiskError) -> [String]
    {
        guard let disk = DiskPlace(place) else { return ["\(place) is no place of a disk"] }
        var broken: [String] = []
        func backend(_ rule: String) throws(DiskError) -> any DiskBackend {
            let backend = try disk.backend(listAge: .zero)
            if "\(type(of: backend))" != kind { broken.append("\(rule): it is a \(type(of: backend))") }
            if let fault = backend.probe() { broken.append("\(rule): it is \(fault)") }
            return backend
        }
        try backend("at first").activate()
        try backend("after an activation").activate()
        if try backend("after a second one").condition != nil {
            broken.append("it has a condition")
        }
        try backend("while it is active").deactivate()
        try backend("after a deactivation").deactivate()
        try backend("after a second one").activate()
        _ = try backend("after its return")
        if try DiskPlace(gone)?.backend(listAge: .zero).probe() == nil {
            broken.append("\(gone) is taken for a working disk")
        }
        return broken
    }
}
