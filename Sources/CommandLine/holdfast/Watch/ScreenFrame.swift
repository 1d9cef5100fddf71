/// What a terminal shows, and the least output that changes it into the next picture.
struct ScreenFrame {
    /// The first line of the body that is visible.
    private(set) var offset = 0
    private var shown: [String] = []
    private var size = (columns: 0, rows: 0)

    /// The rows between the title and the footer.
    private var room: Int { max(1, size.rows - 3) }

    /// Scrolls, and returns false if a key ends the view.
    mutating func take(keys: [UInt8]) -> Bool {
        let moves: [(String, Int)] = [
            ("\u{1B}[A", -1), ("\u{1B}OA", -1), ("k", -1), ("\u{1B}[B", 1), ("\u{1B}OB", 1), ("j", 1),
            ("\u{1B}[5~", -room), ("\u{1B}[6~", room), (" ", room), ("g", -10_000), ("G", 10_000),
        ]
        var keys = keys[...]
        while let key = keys.first {
            // q, Ctrl-C and Ctrl-D end it. Ctrl-L draws everything again.
            if [UInt8(ascii: "q"), 3, 4].contains(key) { return false }
            if key == 12 { shown = [] }
            let move = moves.first { keys.starts(with: $0.0.utf8) }
            offset = max(0, offset + (move?.1 ?? 0))
            keys = keys.dropFirst(move?.0.utf8.count ?? 1)
        }
        return true
    }

    /// The output that redraws the rows that differ.
    mutating func draw(
        title: String,
        body: [String],
        clock: String,
        size: (columns: Int, rows: Int),
        _ ink: Ink
    )
        -> String
    {
        if size != self.size { (shown, self.size) = ([], size) }
        offset = min(offset, max(0, body.count - room))
        let visible = body.dropFirst(offset).prefix(room)
        var footer = "\(clock) · q quits"
        if body.count > room {
            footer += " · arrows scroll · lines \(offset + 1)-\(offset + visible.count) of \(body.count)"
        }
        let filler = [String](repeating: "", count: room - visible.count)
        let rows = ([title, ""] + visible + filler + [ink.faint(footer)]).prefix(size.rows).map {
            ScreenLine.cut($0, to: size.columns)
        }
        defer { shown = rows }
        // The row is erased first, because erasing after a full row would take its last character.
        return rows.indices.filter { shown.isEmpty || shown[$0] != rows[$0] }
            .map { "\u{1B}[\($0 + 1);1H\u{1B}[2K" + rows[$0] }.joined()
    }
}
