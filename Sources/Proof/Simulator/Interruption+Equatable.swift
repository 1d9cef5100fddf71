extension Interruption: Equatable {
    package static func == (left: Interruption, right: Interruption) -> Bool {
        left.moment == right.moment && left.act == right.act && left.passing == right.passing
    }
}
