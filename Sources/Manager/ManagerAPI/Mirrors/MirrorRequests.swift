/// Makes a mirrored disk larger.
package struct GrowMirrorRequest: Request {
    package var path: String
    package var bytes: Int

    package init(path: String, bytes: Int) { (self.path, self.bytes) = (path, bytes) }
}

/// Makes the copies on one host the current ones, whatever the other host has.
package struct ChooseCopyRequest: Request {
    /// By the mirror's path.
    package var choices: [String: DiskMirror.Choice]

    package init(_ choices: [String: DiskMirror.Choice]) { self.choices = choices }
}

/// Deletes both copies of a mirror that no VM uses.
package struct RemoveMirrorRequest: Request {
    package var path: String

    package init(path: String) { self.path = path }
}
