/// Another statefile that every host should test.
package struct StatefileTrial: Codable, Hashable, Sendable {
    /// The statefile address, in configuration syntax.
    package var address: String
    /// The expected generation UUID, which proves that all hosts see the same statefile; nil accepts any.
    package var generation: String?

    package init(address: String, generation: String?) {
        self.address = address
        self.generation = generation
    }
}
