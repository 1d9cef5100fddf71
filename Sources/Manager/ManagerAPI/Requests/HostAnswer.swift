/// The answer to a `HostRequest`, from the master or from any other addressee.
package struct HostAnswer: Codable, Hashable, Sendable {
    /// The request's id.
    package var id: String
    /// Whether the request was carried out, or is being.
    package var isAccepted: Bool
    /// What happens now, or why not.
    package var text: String
    /// The `AdminErrorCode` of a refusal; nil if no code is more exact than "refused".
    package var code: String?
    /// What the host has measured for an audit.
    package var audit: HostAudit?
    /// How the VM's test VM has fared.
    package var testFailover: TestFailoverOutcome?
    /// The fence agents that the host has tested.
    package var levels: [FenceListReport.Level]?
    /// For the operator who asked hosts: what each of them has answered, by name.
    package var byHost: [String: HostAnswer]?

    package init(id: String, isAccepted: Bool, text: String) {
        self.id = id
        self.isAccepted = isAccepted
        self.text = text
    }
}
