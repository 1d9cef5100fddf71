/// Every host is to say whether it could use another statefile: asked by the host whose report holds it.
package struct StatefileTrial: Codable, Hashable, Sendable {
    /// Names the question.
    package var id: String
    /// Where, as a configuration writes it.
    package var address: String
    /// The generation that has to be there, as a UUID, so that it is the same place for everybody; nil:
    /// whatever is there.
    package var generation: String?

    /// The question with these fields.
    package init(id: String, address: String, generation: String?) {
        (self.id, self.address, self.generation) = (id, address, generation)
    }
}

/// What one host found.
package struct StatefileTrialAnswer: Codable, Hashable, Sendable {
    /// The question.
    package var id: String
    /// Why the host could not use it; nil when it could.
    package var trouble: String?

    /// The answer with these fields.
    package init(id: String, trouble: String?) { (self.id, self.trouble) = (id, trouble) }
}
