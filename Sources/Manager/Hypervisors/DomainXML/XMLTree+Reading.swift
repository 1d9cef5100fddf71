import CXML

extension XMLTree {
    private static let isReady: Void = xmlInitParser()

    /// Reads a document with libxml2.
    ///
    /// Comments are dropped, and a document type declaration is refused.
    package init(parsing text: String) throws(DomainXMLError) {
        XMLTree.isReady
        guard !text.contains("<!DOCTYPE") else {
            throw .malformed("a document type declaration has no place in a domain's definition")
        }
        let options = [XML_PARSE_NONET, XML_PARSE_NOERROR, XML_PARSE_NOWARNING, XML_PARSE_NOCDATA].reduce(0) {
            $0 | Int32($1.rawValue)
        }
        let document = unsafe xmlReadMemory(text, Int32(clamping: text.utf8.count), nil, "UTF-8", options)
        // Every text is copied before the document is freed.
        defer { unsafe xmlFreeDoc(document) }
        guard let root = unsafe xmlDocGetRootElement(document) else {
            guard !text.isEmpty, let error = unsafe xmlGetLastError(),
                let message = unsafe error.pointee.message
            else { throw .malformed("it is empty") }
            throw .malformed(unsafe "line \(error.pointee.line): \(String(cString: message).trimmed)")
        }
        unsafe self.init(node: root)
    }

    private init(node: xmlNodePtr) {
        self.init(unsafe XMLTree.name(node.pointee.name, node.pointee.ns))
        var space = unsafe node.pointee.nsDef
        while let one = unsafe space?.pointee {
            let prefix = unsafe XMLTree.string(one.prefix)
            attributes[prefix.isEmpty ? "xmlns" : "xmlns:" + prefix] = unsafe XMLTree.string(one.href)
            unsafe space = one.next
        }
        var attribute = unsafe node.pointee.properties
        while let one = unsafe attribute?.pointee {
            unsafe attributes[XMLTree.name(one.name, one.ns)] = XMLTree.string(one.children?.pointee.content)
            unsafe attribute = one.next
        }
        var child = unsafe node.pointee.children
        while let one = unsafe child {
            if unsafe one.pointee.type == XML_ELEMENT_NODE { children.append(unsafe XMLTree(node: one)) }
            if unsafe one.pointee.type == XML_TEXT_NODE { text += unsafe XMLTree.string(one.pointee.content) }
            unsafe child = one.pointee.next
        }
        if !children.isEmpty || text.allSatisfy(\.isWhitespace) { text = text.trimmed }
    }

    private static func string(_ text: UnsafePointer<xmlChar>?) -> String {
        unsafe text.map { unsafe String(cString: $0) } ?? ""
    }

    private static func name(_ name: UnsafePointer<xmlChar>?, _ space: xmlNsPtr?) -> String {
        let (prefix, local) = unsafe (string(space?.pointee.prefix), string(name))
        return prefix.isEmpty ? local : prefix + ":" + local
    }
}

extension String {
    var trimmed: String {
        var rest = drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return String(rest)
    }
}
