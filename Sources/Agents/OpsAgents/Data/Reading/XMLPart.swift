import AgentRuntime
import AnalysisKit
import CExpat
import Glibc

/// Parses one XML part of a workbook a block at a time. Documents that declare entities are refused.
final class XMLPart {
    enum Event {
        /// Names have no namespace prefix.
        case begin(Bytes, Attributes)
        case text(Bytes)
        case end(Bytes)
    }

    struct Attributes {
        fileprivate let pairs: UnsafeMutablePointer<UnsafePointer<CChar>?>?

        subscript(name: StaticString) -> Bytes? {
            var next = pairs
            while let pair = next, let key = pair[0], let value = pair[1] {
                if XMLPart.localName(key).equals(name) { return XMLPart.bytes(value, count: strlen(value)) }
                next = pair + 2
            }
            return nil
        }
    }

    private let window: ByteWindow
    private let parser: XML_Parser
    private let handle: (Event) -> Void
    private var isFinished: Bool = false

    init(_ window: ByteWindow, handle: @escaping (Event) -> Void) throws(AgentError) {
        guard let parser = XML_ParserCreate(nil) else {
            throw .unreadable(path: window.name, reason: "not enough memory")
        }
        self.window = window
        self.parser = parser
        self.handle = handle
        XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
        XML_SetElementHandler(
            parser, { XMLPart.part($0).handle(.begin(XMLPart.localName($1!), Attributes(pairs: $2))) },
            { XMLPart.part($0).handle(.end(XMLPart.localName($1!))) })
        XML_SetCharacterDataHandler(parser) { XMLPart.part($0).handle(.text(XMLPart.bytes($1!, count: Int($2)))) }
        XML_SetEntityDeclHandler(parser) { data, _, _, _, _, _, _, _, _ in XML_StopParser(XMLPart.part(data).parser, 0)
        }
    }

    deinit { XML_ParserFree(parser) }

    /// Parses up to `count` more bytes. Returns false if the part had ended before.
    func advance(by count: Int) throws(AgentError) -> Bool {
        guard !isFinished else { return false }
        if window.bytes.isEmpty, !window.isAtEnd { try window.refill() }
        let block = Bytes(window.bytes).part(0, min(count, window.bytes.count))
        isFinished = block.isEmpty
        let status = block.withMemoryRebound(to: CChar.self) {
            XML_Parse(parser, $0.baseAddress, Int32($0.count), $0.isEmpty ? 1 : 0)
        }
        guard status == XML_STATUS_OK else {
            let reason = XML_ErrorString(XML_GetErrorCode(parser)).map { String(cString: $0) } ?? "invalid XML"
            throw .unreadable(path: window.name, reason: "is not a valid workbook: \(reason)")
        }
        window.consume(block.count)
        return true
    }

    private static func part(_ data: UnsafeMutableRawPointer?) -> XMLPart {
        Unmanaged<XMLPart>.fromOpaque(data!).takeUnretainedValue()
    }

    private static func bytes(_ text: UnsafePointer<CChar>, count: Int) -> Bytes {
        Bytes(start: UnsafeRawPointer(text).assumingMemoryBound(to: UInt8.self), count: count)
    }

    private static func localName(_ name: UnsafePointer<CChar>) -> Bytes {
        let whole = bytes(name, count: strlen(name))
        return whole.position(of: UInt8(ascii: ":")).map { whole.part(from: $0 + 1) } ?? whole
    }
}
