/// An XML element as a value, so that definitions can be compared and changed.
package struct XMLTree: Hashable, Sendable {
    package var name: String
    package var attributes: [String: String]
    package var text: String
    package var children: [XMLTree] = []

    package init(_ name: String, _ attributes: [String: String] = [:], text: String = "") {
        self.name = name
        self.attributes = attributes
        self.text = text
    }

    /// The first child with this name.
    package subscript(name: String) -> XMLTree? {
        get { children.first { $0.name == name } }
        set {
            let place =
                children.firstIndex { $0.name == name }.map { $0..<$0 + 1 } ?? children.count..<children.count
            children.replaceSubrange(place, with: newValue.map { [$0] } ?? [])
        }
    }

    package func all(_ name: String) -> [XMLTree] { children.filter { $0.name == name } }

    package mutating func changeAll(_ name: String, _ change: (inout XMLTree) -> Void) {
        for index in children.indices where children[index].name == name { change(&children[index]) }
    }

    /// The XML text.
    ///
    /// Equal trees give equal texts.
    package var document: String { lines(indent: "") }

    private func lines(indent: String) -> String {
        let list = attributes.sorted { $0.key < $1.key }.map { " \($0.key)='\(XMLTree.escaped($0.value))'" }
        let head = "\(indent)<\(name)\(list.joined())"
        guard !children.isEmpty || !text.isEmpty else { return head + "/>\n" }
        let inner =
            children.isEmpty ? "" : "\n\(children.map { $0.lines(indent: indent + "  ") }.joined())\(indent)"
        return "\(head)>\(XMLTree.escaped(text))\(inner)</\(name)>\n"
    }

    private static func escaped(_ text: String) -> String {
        text.unicodeScalars.reduce(into: "") { result, scalar in
            switch scalar {
            case "<", ">", "&", "'", "\n", "\r", "\t": result += "&#\(scalar.value);"
            default: result.unicodeScalars.append(scalar)
            }
        }
    }
}
