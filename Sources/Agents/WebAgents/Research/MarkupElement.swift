public import AnalysisKit
import CXML2

/// An element of an HTML or XML document, as libxml2 reads it.
public struct MarkupElement: Sendable {
    enum Child: Sendable {
        case element(MarkupElement)
        case text(String)
    }

    /// Without a namespace; of HTML in lower case.
    public let name: String
    public let attributes: [String: String]
    let children: [Child]

    /// The elements directly below.
    public var elements: [MarkupElement] {
        children.compactMap { child in
            guard case .element(let element) = child else { return nil }
            return element
        }
    }

    public func elements(_ name: String) -> [MarkupElement] { elements.filter { $0.name == name } }

    /// All text inside, with single spaces.
    public var text: String {
        var words: [String] = []
        collect(&words)
        return words.joined().split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }

    private func collect(_ words: inout [String]) {
        for child in children {
            switch child {
            case .text(let text): words.append(text)
            case .element(let element): element.collect(&words)
            }
        }
    }

    /// The first element, this one included, of which `condition` holds, from the outside in.
    public func first(where condition: (MarkupElement) -> Bool) -> MarkupElement? {
        if condition(self) { return self }
        for element in elements {
            if let found = element.first(where: condition) { return found }
        }
        return nil
    }
}

// MARK: Reading

extension MarkupElement {
    /// libxml2 sets itself up once, before threads use it.
    private static let isReady: Bool = {
        xmlInitParser()
        return true
    }()

    /// Deeper elements are left out. libxml2 itself stops at 256.
    private static let depth = 200

    /// Reads HTML however malformed, as browsers do, more or less.
    /// - Parameter charset: as the server says; nil where it does not. Then UTF-8 is tried before what the page says.
    /// - Returns: nil where there is nothing to read.
    public static func html(_ bytes: [UInt8], charset: String?, limits: Limits) -> MarkupElement? {
        let encoding = charset ?? (String(validating: bytes, as: UTF8.self) == nil ? nil : "utf-8")
        let options =
            HTML_PARSE_RECOVER.rawValue | HTML_PARSE_NOERROR.rawValue | HTML_PARSE_NOWARNING.rawValue
            | HTML_PARSE_NONET.rawValue
        return read(bytes, limits) { htmlReadMemory($0, $1, nil, encoding, Int32(options)) }
    }

    /// Reads well-formed XML. Entities that a document declares are left out, and nothing is fetched.
    public static func xml(_ bytes: [UInt8], limits: Limits) -> MarkupElement? {
        let options =
            XML_PARSE_NOERROR.rawValue | XML_PARSE_NOWARNING.rawValue | XML_PARSE_NONET.rawValue
            | XML_PARSE_NOCDATA.rawValue
        return read(bytes, limits) { xmlReadMemory($0, $1, nil, nil, Int32(options)) }
    }

    private static func read(
        _ bytes: [UInt8], _ limits: Limits, _ parse: (UnsafePointer<CChar>, Int32) -> xmlDocPtr?
    ) -> MarkupElement? {
        guard isReady, !bytes.isEmpty, let size = Int32(exactly: bytes.count) else { return nil }
        let document = bytes.withUnsafeBytes { buffer in
            buffer.withMemoryRebound(to: CChar.self) { characters in
                characters.baseAddress.flatMap { parse($0, size) }
            }
        }
        guard let document else { return nil }
        defer { xmlFreeDoc(document) }
        var room = limits.documentNodes
        return xmlDocGetRootElement(document).map { MarkupElement($0, depth: 0, room: &room) }
    }

    private init(_ node: UnsafeMutablePointer<xmlNode>, depth: Int, room: inout Int) {
        name = Self.string(node.pointee.name)
        var attributes: [String: String] = [:]
        var attribute = node.pointee.properties
        while let current = attribute {
            attributes[Self.string(current.pointee.name)] = Self.string(current.pointee.children?.pointee.content)
            attribute = current.pointee.next
        }
        self.attributes = attributes
        var children: [Child] = []
        var next = depth < Self.depth ? node.pointee.children : nil
        while let current = next, room > 0 {
            room -= 1
            switch current.pointee.type {
            case XML_ELEMENT_NODE: children.append(.element(MarkupElement(current, depth: depth + 1, room: &room)))
            case XML_TEXT_NODE, XML_CDATA_SECTION_NODE: children.append(.text(Self.string(current.pointee.content)))
            default: break
            }
            next = current.pointee.next
        }
        self.children = children
    }

    private static func string(_ text: UnsafePointer<xmlChar>?) -> String { text.map { String(cString: $0) } ?? "" }
}
