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
        var broken: [String] = []
        func backend(_ rule: String) throws(DiskError) -> any DiskBackend {
            let backend = try DiskBackends(listAge: .zero).backend(of: place)
            if "\(type(of: backend))" != kind { broken.append("\(rule): it is a \(type(of: backend))") }
            if let fault = backend.probe(place) { broken.append("\(rule): it is \(fault)") }
            return backend
        }
        try backend("at first").activate(place)
        try backend("after an activation").activate(place)
        if try backend("after a second one").condition(of: place) != nil {
            broken.append("it has a condition")
        }
        try backend("while it is active").deactivate(place)
        try backend("after a deactivation").deactivate(place)
        try backend("after a second one").activate(place)
        _ = try backend("after its return")
        if DiskBackends(listAge: .zero).probe(gone) == nil {
            broken.append("\(gone) is taken for a working disk")
        }
        return broken
    }
}
