import Access
import JSON

/// An item, with those of its strings that may continue a text of earlier items.
struct EmittedValue: Sendable {
    struct Piece: Sendable {
        /// Equal for the pieces of one text: `mainPath`, or a hash of the string's path in the item.
        let path: UInt32
        /// Where the string's literal is in the request.
        let range: Range<Int>
        var text: [UInt8]
    }

    /// The text of the items that are strings, or that have one in `textMembers`.
    static let mainPath: UInt32 = 0
    private static let textMembers = ["text", "delta", "content"]
    /// These members describe an item, and are not pieces of a text.
    private static let labels: Set<String> = [
        "type", "kind", "event", "object", "role", "name", "model", "status", "id", "time", "timestamp",
    ]
    private static let mostPieces = 16

    /// In the order of the item's JSON.
    var pieces: [Piece] = []
    private let json: ArraySlice<UInt8>

    init(_ node: JSONNode, in body: [UInt8]) {
        json = body[node.range]
        // Reasoning is a text of its own. Its last word must not hide a credential with which the reply starts.
        let members = node["type"]?.stringValue == "amas.reasoning" ? [] : Self.textMembers
        let main = node.stringValue != nil ? node : members.compactMap { node[$0] }.first { $0.stringValue != nil }
        collect(node, at: 2_166_136_261, main: main?.range)
    }

    private mutating func collect(_ node: JSONNode, at path: UInt32, main: Range<Int>?) {
        let isMain = node.range == main
        guard isMain || pieces.count < Self.mostPieces else { return }
        switch node.value {
        case .string(let text):
            pieces.append(Piece(path: isMain ? Self.mainPath : path, range: node.range, text: Array(text.utf8)))
        case .array(let elements):
            for (index, element) in elements.enumerated() {
                collect(element, at: Self.extend(path, by: String(index)), main: main)
            }
        case .object(let members):
            for member in members where !Self.isLabel(member) {
                collect(member.value, at: Self.extend(path, by: member.name), main: main)
            }
        case .null, .bool, .integer, .number: break
        }
    }

    private static func isLabel(_ member: JSONMember) -> Bool {
        member.value.stringValue != nil && (labels.contains(member.name) || member.name.hasSuffix("_id"))
    }

    /// FNV-1a, because every node must compute the same hash.
    private static func extend(_ path: UInt32, by name: String) -> UInt32 {
        let prime: UInt32 = 16_777_619
        var hash = path
        for byte in name.utf8 { hash = (hash ^ UInt32(byte)) &* prime }
        return hash &* prime
    }

    /// Writes the value on one line, with the current text of its pieces. Each string but the main one is also redacted
    /// by itself, because it may have nothing to do with its neighbors.
    func appendLine(to lines: inout [UInt8], _ redactor: Redactor) {
        var position = json.startIndex
        for piece in pieces {
            lines += Self.redact(json[position..<piece.range.lowerBound], redactor)
            let text = String(decoding: piece.text, as: UTF8.self)
            let shown = piece.path == Self.mainPath ? text : redactor.redactDocument(text)
            lines += JSONWriter.document(capacity: piece.text.count + 2) { $0.string(shown) }
            position = piece.range.upperBound
        }
        lines += Self.redact(json[position...], redactor)
        lines.append(UInt8(ascii: "\n"))
    }

    private static func redact(_ json: ArraySlice<UInt8>, _ redactor: Redactor) -> [UInt8] {
        guard !json.isEmpty else { return [] }
        // Valid JSON has control characters only as white space.
        return RawJSON.replacingStrings(in: json.filter { $0 >= UInt8(ascii: " ") }, with: redactor.redactDocument)
    }
}
