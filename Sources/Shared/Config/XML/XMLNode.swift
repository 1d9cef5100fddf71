import CExpat

/// An element of a small XML document, read with expat.
///
/// The daemon cannot use libxml2, whose Unicode tables would double its locked memory.
package struct XMLNode: Sendable {
    package let name: String
    package private(set) var attributes: [String: String] = [:]
    package private(set) var children: [XMLNode] = []
    private var characters = ""

    /// The document is not well-formed.
    package struct Malformed: Error { package let reason: String }

    /// The open elements, below one that stands for the document.
    private final class Stack {
        var nodes = [XMLNode(name: "")]

        static func of(_ pointer: UnsafeMutableRawPointer?) -> Stack? {
            unsafe pointer.map { unsafe Unmanaged<Stack>.fromOpaque($0).takeUnretainedValue() }
        }
    }

    private init(name: String) { self.name = name }

    /// Reads a document, and keeps its root.
    package init(parsing text: String) throws(Malformed) {
        // The stack outlives the parser, and each handler copies its texts before it returns.
        let stack = Stack()
        let parser = unsafe XML_ParserCreate(nil)
        defer { unsafe XML_ParserFree(parser) }
        unsafe XML_SetUserData(parser, Unmanaged.passUnretained(stack).toOpaque())
        unsafe XML_SetStartElementHandler(parser) { stack, name, pairs in
            guard let name = unsafe name, var pairs = unsafe pairs else { return }
            var node = XMLNode(name: unsafe String(cString: name))
            while let key = unsafe pairs[0], let value = unsafe pairs[1] {
                unsafe node.attributes[String(cString: key)] = String(cString: value)
                unsafe pairs += 2
            }
            unsafe Stack.of(stack)?.nodes.append(node)
        }
        unsafe XML_SetEndElementHandler(parser) { stack, _ in
            guard let stack = unsafe Stack.of(stack), let node = stack.nodes.popLast() else { return }
            stack.nodes[stack.nodes.count - 1].children.append(node)
        }
        unsafe XML_SetCharacterDataHandler(parser) { stack, start, count in
            guard let stack = unsafe Stack.of(stack) else { return }
            let bytes = unsafe UnsafeRawBufferPointer(start: start, count: Int(count))
            stack.nodes[stack.nodes.count - 1].characters += unsafe String(decoding: bytes, as: UTF8.self)
        }
        let status = unsafe XML_Parse(parser, text, Int32(clamping: text.utf8.count), 1)
        guard let root = stack.nodes[0].children.first, status == XML_STATUS_OK else {
            let reason = unsafe String(cString: XML_ErrorString(XML_GetErrorCode(parser)))
            throw Malformed(reason: "line \(unsafe hf_xml_line(parser)): \(reason)")
        }
        self = root
    }

    /// The node's text, without the white space around it.
    package var text: String {
        String(characters.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
    }

    /// The first element at a path such as `local-config/localhost`.
    package subscript(path: String) -> XMLNode? {
        path.split(separator: "/").reduce(self) { (node: XMLNode?, name) in
            node?.children.first { $0.name == name }
        }
    }
}
