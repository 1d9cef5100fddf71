/// Why storage did not do what it was asked, as a sentence for the operator.
package struct FencingError: Error, Equatable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
