/// Which hosts export series for each VM.
package enum VMSeriesChoice: String, Sendable, CaseIterable {
    case members, master, nobody
}
