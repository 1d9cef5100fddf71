/// The content of a run file, into which newer records can be merged.
protocol RunFileContent: Equatable, Sendable {
    /// Merges newer records from another file of the same host, and returns whether there were any.
    mutating func absorb(_ other: Self) -> Bool
}

/// Creates the file that only one daemon run writes ([VIEW-3] on NFS; protocol.md, section 10).
///
/// A server may execute an abandoned write after an unbounded delay. Such a write must not reach data that
/// this incarnation relies on. Each run therefore writes to its own file, and readers use the file with the
/// highest run number. These steps switch to the new file without losing a record:
///
/// 1. Read all of this host's files.
/// 2. Write the newest record, unchanged, to a temporary file with a stable write.
/// 3. Rename it to its final name; the server's answer confirms that this is stable. *Readers now use this
///    file.* Nobody sees a write that lands in an older file after this.
/// 4. Read the older files again and merge any newer records. *A reader may have seen a late write that
///    landed before step 3*, and this read finds it.
/// 5. Remove the older files, the newest of them last.
/// 6. Only now may the run write.
///
/// A plain copy lacks step 4. Let A be a former incarnation of the host, B this incarnation and C a reader. B
/// reads (1), A's late write lands, C reads it and acts on it, and B renames (3). Without step 4, the record
/// that C acted on is lost.
///
/// Records keep their original sequence. Suppose that step 2 gave the copy a higher one. After a crash
/// between steps 3 and 4, the next start would prefer the copy to the late record that C acted on. Step 5
/// precedes step 6 because a late write to an older file could carry a sequence that this run also uses. See
/// decision 0012.
///
/// Temporary files of former incarnations are removed before a run number is chosen. A late rename then finds
/// no source. It cannot replace this run's file, even if the host has lost its record of the last run number.
///
/// This is a pure decider: `next` takes the answer to the last order and returns the next order. After an
/// error the start is abandoned, and another begins with a new run number. That is equivalent to a crash at
/// the same step, and `RunFileStartTests` tries a crash at every step.
struct RunFileStart<Content: RunFileContent>: Sendable {
    /// An action to complete before the next call to `next`, on the server unless stated otherwise.
    enum Order: Equatable, Sendable {
        /// List the directory.
        case list
        /// Remove a temporary file.
        case sweep(String)
        /// Write the run number to the host's own disk, synced.
        case keepRun(UInt64)
        /// Read a file.
        case read(RunFileName)
        /// Create a new file with this content, using stable writes.
        case make(String, Content)
        /// Give the new file its final name.
        case rename(String, RunFileName)
        /// Write this newer content to the new file, using stable writes.
        case merge(Content)
        /// Remove an older file.
        case remove(RunFileName)
        /// There is nothing left to do: the run may write.
        case begin
        /// There is no valid content of this host: the start fails.
        case giveUp
    }

    /// The result of the last order.
    enum Answer: Sendable {
        /// The order is done; also passed to get the first order.
        case done
        /// The names in the directory.
        case names([String])
        /// The content of a file; nil if the file is gone or has no valid content.
        case content(Content?)
    }

    private enum Phase: Equatable {
        case start
        case sweeping([String])
        case choosing
        case keeping
        case reading([RunFileName])
        case making
        case renaming
        case listingAgain
        case readingAgain([RunFileName])
        case merging
        case removing([RunFileName])
        case over
    }

    private let row: Int
    private let hostCount: Int
    private let lastRun: UInt64
    private let nonce: UInt64
    private var phase = Phase.start
    private var older: [RunFileName] = []
    private var newest: Content?
    private var needsMerge = false

    /// The file of this run; meaningful from the order `keepRun` on.
    private(set) var own: RunFileName

    /// The start of a run of the host at `row`.
    ///
    /// `lastRun` is the highest run number on the host's own disk. `nonce` is a random number.
    init(row: Int, hostCount: Int, lastRun: UInt64, nonce: UInt64) {
        self.row = row
        self.hostCount = hostCount
        self.lastRun = lastRun
        self.nonce = nonce
        own = RunFileName(row: row, run: 0)
    }

    /// The next order after the answer to the last one.
    mutating func next(_ answer: Answer) -> Order {
        switch phase {
        case .start:
            phase = .sweeping([])
            return .list
        case .sweeping(let left):
            return sweep(answer, left)
        case .choosing:
            return choose(answer)
        case .keeping:
            return read(older)
        case .reading(let left):
            merge(answer)
            return read(left)
        case .making:
            phase = .renaming
            return .rename(own.temporary(nonce: nonce), own)
        case .renaming:
            phase = .listingAgain
            return .list
        case .listingAgain:
            older = ownFiles(answer).filter { $0.run < own.run }
            needsMerge = false
            return readAgain(older)
        case .readingAgain(let left):
            if merge(answer) { needsMerge = true }
            return readAgain(left)
        case .merging:
            return remove(older)
        case .removing(let left):
            return remove(left)
        case .over:
            return newest == nil ? .giveUp : .begin
        }
    }

    // MARK: parts

    private func ownFiles(_ answer: Answer) -> [RunFileName] {
        guard case .names(let names) = answer else { return [] }
        return RunFileListing(names, hostCount: hostCount).files(of: row)
    }

    private mutating func sweep(_ answer: Answer, _ left: [String]) -> Order {
        var left = left
        if case .names(let names) = answer {
            left = names.filter { RunFileName.isTemporary($0, row: row) }
            // There is nothing to remove, so choose the run number from this listing.
            if left.isEmpty { return choose(answer) }
        }
        guard let name = left.popLast() else {
            phase = .choosing
            return .list
        }
        phase = .sweeping(left)
        return .sweep(name)
    }

    private mutating func choose(_ answer: Answer) -> Order {
        older = ownFiles(answer)
        own = RunFileName(row: row, run: max(lastRun, older.last?.run ?? 0) + 1)
        phase = .keeping
        return .keepRun(own.run)
    }

    private mutating func read(_ files: [RunFileName]) -> Order {
        var files = files
        if let file = files.popLast() {
            phase = .reading(files)
            return .read(file)
        }
        guard let newest else {
            phase = .over
            return .giveUp
        }
        phase = .making
        return .make(own.temporary(nonce: nonce), newest)
    }

    /// Merges a file's content, and returns whether it held anything newer.
    @discardableResult
    private mutating func merge(_ answer: Answer) -> Bool {
        guard case .content(let found) = answer, let found else { return false }
        guard newest != nil else {
            newest = found
            return true
        }
        return newest?.absorb(found) == true
    }

    private mutating func readAgain(_ files: [RunFileName]) -> Order {
        var files = files
        if let file = files.popLast() {
            phase = .readingAgain(files)
            return .read(file)
        }
        if needsMerge, let newest {
            phase = .merging
            return .merge(newest)
        }
        return remove(older)
    }

    private mutating func remove(_ files: [RunFileName]) -> Order {
        guard let oldest = files.first else {
            phase = .over
            return .begin
        }
        phase = .removing(Array(files.dropFirst()))
        return .remove(oldest)
    }
}
