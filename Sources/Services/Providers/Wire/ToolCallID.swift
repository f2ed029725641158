import JSON
import Digests

extension ToolCallIDForm {
    /// The id, or always the same other one where the server would refuse it.
    func fitting(_ id: String) -> String {
        let id = SignedCallID(id).id
        let isTaken =
            switch self {
            case .any: true
            case .token: !id.isEmpty && id.utf8.allSatisfy { $0.isLetterOrDigit || $0 == 0x2D || $0 == 0x5F }
            case .nineCharacters: id.utf8.count == 9 && id.utf8.allSatisfy(\.isLetterOrDigit)
            }
        return isTaken ? id : ToolCallIDForm.made(from: Array(id.utf8))
    }

    /// Nine letters and digits that differ where the bytes do: what every server takes.
    static func made(from bytes: [UInt8]) -> String {
        let letters = Array("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz".utf8)
        return String(decoding: Digest.sha256(bytes).prefix(9).map { letters[Int($0) % letters.count] }, as: UTF8.self)
    }
}

/// The ID of a tool call that carries Gemini's thought signature or OpenAI's encrypted reasoning.
/// Clients return IDs unchanged, but drop unknown fields.
struct SignedCallID {
    private static let separator = "__thought__"
    private static let reasoningSeparator = "__reasoning__"
    /// Longer reasoning is left out, and the model then reasons again.
    private static let reasoningBytes = 16 << 10

    let id: String
    let signature: String?
    private(set) var reasoningItem: JSONValue?

    init(id: String, signature: String?) {
        self.id = id
        self.signature = signature
    }

    init(_ text: String) {
        // Few IDs have a separator, and comparing bytes is much faster than the searches below.
        guard zip(text.utf8, text.utf8.dropFirst()).contains(where: { $0 == UInt8(ascii: "_") && $0 == $1 }) else {
            self.init(id: text, signature: nil)
            return
        }
        let parts = text.split(separator: Self.reasoningSeparator, maxSplits: 2).map(String.init)
        if parts.count == 3 {
            self.init(id: parts[0], signature: nil)
            reasoningItem = [
                "type": "reasoning", "id": .string(parts[1]), "summary": [], "encrypted_content": .string(parts[2]),
            ]
            return
        }
        let range = text.firstRange(of: Self.separator)
        self.init(
            id: range.map { String(text[..<$0.lowerBound]) } ?? text,
            signature: range.map { String(text[$0.upperBound...]) })
    }

    var text: String { signature.map { id + Self.separator + $0 } ?? id }

    static func text(id: String, reasoningItem: JSONValue?) -> String {
        guard !id.isEmpty, let itemID = reasoningItem?["id"]?.stringValue,
            let content = reasoningItem?["encrypted_content"]?.stringValue,
            (1...reasoningBytes).contains(content.utf8.count)
        else { return id }
        return [id, itemID, content].joined(separator: reasoningSeparator)
    }
}

extension UInt8 {
    fileprivate var isLetterOrDigit: Bool {
        switch self {
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "A")...UInt8(ascii: "Z"): true
        case UInt8(ascii: "a")...UInt8(ascii: "z"): true
        default: false
        }
    }
}
