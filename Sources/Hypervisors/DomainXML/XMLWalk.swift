/// Walks through the elements of an XML text, as far as libvirt's definitions need it.
///
/// It checks only that elements nest correctly. libvirt validates the rest before it starts anything.
struct XMLWalk {
    enum Event: Equatable {
        case open(name: String, attributes: [String: String])
        case text(String)
        case close
    }

    private var rest: Substring
    private var path: [String] = []
    private var closesNext = false

    init(_ text: String) { rest = text[...] }

    /// The names of the open elements, the outermost first.
    var place: [String] { path }

    /// The next event; nil at the end.
    mutating func next() throws(DomainXMLError) -> Event? {
        if closesNext {
            closesNext = false
            path.removeLast()
            return .close
        }
        while !rest.isEmpty {
            guard rest.first == "<" else { return .text(XMLWalk.plain(take(before: "<"))) }
            if rest.hasPrefix("<!--") {
                try skip(past: "-->")
            } else if rest.hasPrefix("<![CDATA[") {
                rest = rest.dropFirst(9)
                let text = take(before: "]]>")
                try skip(past: "]]>")
                return .text(String(text))
            } else if rest.hasPrefix("<?") {
                try skip(past: "?>")
            } else if rest.hasPrefix("<!") {
                throw .malformed("a document type declaration has no place in a domain's definition")
            } else {
                return try tag()
            }
        }
        guard path.isEmpty else { throw .malformed("<\(path.last ?? "")> is not closed") }
        return nil
    }

    private mutating func tag() throws(DomainXMLError) -> Event {
        rest.removeFirst()
        let isClosing = rest.first == "/"
        if isClosing { rest.removeFirst() }
        let name = String(takeWhile { !$0.isWhitespace && $0 != ">" && $0 != "/" })
        guard !name.isEmpty else { throw .malformed("a '<' without a name") }
        let attributes = isClosing ? [:] : try self.attributes(of: name)
        _ = takeWhile(\.isWhitespace)
        let closesItself = rest.first == "/"
        if closesItself { rest.removeFirst() }
        guard rest.first == ">" else { throw .malformed("the tag of <\(name)> does not end") }
        rest.removeFirst()
        if isClosing {
            guard path.last == name else {
                throw .malformed("</\(name)> closes <\(path.last ?? "nothing")>")
            }
            path.removeLast()
            return .close
        }
        path.append(name)
        closesNext = closesItself
        return .open(name: name, attributes: attributes)
    }

    private mutating func attributes(of name: String) throws(DomainXMLError) -> [String: String] {
        var attributes: [String: String] = [:]
        while true {
            _ = takeWhile(\.isWhitespace)
            guard let next = rest.first, next != ">", next != "/" else { return attributes }
            let key = takeWhile { $0 != "=" && !$0.isWhitespace && $0 != ">" }
            _ = takeWhile { $0.isWhitespace || $0 == "=" }
            guard let quote = rest.first, quote == "'" || quote == "\"" else {
                throw .malformed("the value of '\(key)' in <\(name)> is not quoted")
            }
            rest.removeFirst()
            attributes[String(key)] = XMLWalk.plain(takeWhile { $0 != quote })
            guard rest.first == quote else { throw .malformed("a quote in <\(name)> is not closed") }
            rest.removeFirst()
        }
    }

    private mutating func takeWhile(_ isWanted: (Character) -> Bool) -> Substring {
        let taken = rest.prefix(while: isWanted)
        rest = rest[taken.endIndex...]
        return taken
    }

    /// Everything before `mark`, or all of it.
    private mutating func take(before mark: String) -> Substring {
        var end = rest.startIndex
        while end < rest.endIndex, !rest[end...].hasPrefix(mark) { end = rest.index(after: end) }
        let taken = rest[..<end]
        rest = rest[end...]
        return taken
    }

    private mutating func skip(past mark: String) throws(DomainXMLError) {
        _ = take(before: mark)
        guard !rest.isEmpty else { throw .malformed("'\(mark)' is missing") }
        rest = rest.dropFirst(mark.count)
    }

    private static let entities = ["lt": "<", "gt": ">", "amp": "&", "apos": "'", "quot": "\""]

    /// The text with its entities replaced; an unknown one stays as it is.
    private static func plain(_ text: Substring) -> String {
        guard text.contains("&") else { return String(text) }
        var plain = ""
        var rest = text
        while let mark = rest.firstIndex(of: "&") {
            plain += rest[..<mark]
            rest = rest[mark...]
            guard let end = rest.firstIndex(of: ";"),
                let character = entities[String(rest[rest.index(after: mark)..<end])]
            else {
                plain.append(rest.removeFirst())
                continue
            }
            plain += character
            rest = rest[rest.index(after: end)...]
        }
        return plain + rest
    }
}
