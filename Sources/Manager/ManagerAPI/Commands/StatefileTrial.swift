/// A request, carried in one host's report, that every host test another statefile.
package struct StatefileTrial: Codable, Hashable, Sendable {
    /// Identifies the trial.
    package var id: String
    /// The statefile address, in configuration syntax.
    package var address: String
    /// The expected generation UUID, which proves that all hosts see the same statefile; nil accepts any.
    package var generation: String?

    package init(id: String, address: String, generation: String?) {
        (self.id, self.address, self.generation) = (id, address, generation)
    }
}

/// What one host found.
package struct StatefileTrialAnswer: Codable, Hashable, Sendable {
    /// The id of the trial.
    package var id: String
    /// Why the host could not use it; nil when it could.
    package var error: String?

    package init(id: String, error: String?) { (self.id, self.error) = (id, error) }
}
