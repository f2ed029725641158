import CExpat

/// Takes the parts of an XML document in their order.
public protocol XMLHandler: AnyObject {
    /// - Parameter line: from 1.
    func begin(_ element: String, _ attributes: [String: String], line: Int)
    func take(text: String)
    func end(_ element: String)
}

/// Reads XML as a stream. Nothing is fetched, and a document that declares entities is refused: reports have none, and
/// few lines of them can stand for gigabytes.
public enum XMLEvents {
    private static let pieceBytes = 64 * 1024

    private final class Session {
        let handler: any XMLHandler
        let parser: XML_Parser
        var declaresEntities = false

        init(_ handler: any XMLHandler, _ parser: XML_Parser) {
            self.handler = handler
            self.parser = parser
        }
    }

    /// Blocks: for tool threads.
    /// - Throws: `unreadable`, with the parser's words and the line; `cancelled`, `deadlineExceeded`.
    public static func read(
        _ bytes: [UInt8], named name: String, for handler: any XMLHandler, interrupt: Interrupt
    ) throws(AgentError) {
        guard let parser = XML_ParserCreate(nil) else {
            throw .unreadable(path: name, reason: "no memory for its parser")
        }
        defer { XML_ParserFree(parser) }
        let session = Session(handler, parser)
        XML_SetUserData(parser, Unmanaged.passUnretained(session).toOpaque())
        setHandlers(parser)
        var position = 0
        repeat {
            try interrupt.check()
            let end = min(bytes.count, position + pieceBytes)
            let status = bytes[position..<end].withUnsafeBufferPointer { piece in
                piece.withMemoryRebound(to: CChar.self) {
                    XML_Parse(parser, $0.baseAddress, Int32($0.count), end == bytes.count ? 1 : 0)
                }
            }
            guard status == XML_STATUS_OK else {
                let line = XML_GetCurrentLineNumber(parser)
                let reason = XML_ErrorString(XML_GetErrorCode(parser)).map { String(cString: $0) } ?? "no reason given"
                let words =
                    session.declaresEntities ? "declares entities, which no report needs" : "is no XML: \(reason)"
                throw .unreadable(path: name, reason: "\(words), line \(line)")
            }
            position = end
        } while position < bytes.count
        withExtendedLifetime(session) {}
    }

    private static func session(_ data: UnsafeMutableRawPointer?) -> Session? {
        data.map { Unmanaged<Session>.fromOpaque($0).takeUnretainedValue() }
    }

    /// Without the prefix of its namespace.
    private static func localName(_ name: UnsafePointer<CChar>?) -> String {
        let name = name.map { String(cString: $0) } ?? ""
        return name.halves(at: ":")?.1 ?? name
    }

    private static func setHandlers(_ parser: XML_Parser) {
        XML_SetElementHandler(
            parser,
            { data, name, attributes in
                guard let session = XMLEvents.session(data) else { return }
                var known: [String: String] = [:]
                var next = attributes
                while let pair = next, let key = pair[0], let value = pair[1] {
                    known[XMLEvents.localName(key)] = String(cString: value)
                    next = pair + 2
                }
                let line = Int(XML_GetCurrentLineNumber(session.parser))
                session.handler.begin(XMLEvents.localName(name), known, line: line)
            },
            { data, name in XMLEvents.session(data)?.handler.end(XMLEvents.localName(name)) })
        XML_SetCharacterDataHandler(parser) { data, characters, count in
            guard let characters, count > 0 else { return }
            let bytes = UnsafeRawBufferPointer(start: characters, count: Int(count))
            XMLEvents.session(data)?.handler.take(text: String(decoding: bytes, as: UTF8.self))
        }
        XML_SetEntityDeclHandler(parser) { data, _, _, _, _, _, _, _, _ in
            guard let session = XMLEvents.session(data) else { return }
            session.declaresEntities = true
            XML_StopParser(session.parser, 0)
        }
    }
}
