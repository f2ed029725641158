import APICore
import ClusterState
import FoundationEssentials
import JSON
import Providers
import Storage
import SwiftProtobuf

/// The content blocks of a client's request that stand for stored files.
///
/// A file's `url` is a data URL whose content is `amas-file://ID`, because frameworks pass a data URL on unchanged.
enum FileBlock {
    private static let scheme = "amas-file://"
    /// The Base64 of `scheme`, with which every placeholder begins.
    static let encodedScheme = "YW1hcy1maWxlOi8v"
    private static let longestPlaceholder = 512
    /// Where the three client formats have a file's URL or data.
    private static let places = [
        ["image_url"], ["image_url", "url"], ["file_data"], ["file_url"], ["file", "file_data"],
        ["input_audio", "data"], ["source", "data"], ["source", "url"],
    ]

    /// Calls `visit` for each such block of a message, also inside the results of tools.
    static func edit(in message: inout JSONNode, _ visit: (_ id: String, _ block: inout JSONNode) -> Void) {
        for field in ["content", "output"] where message[field]?.arrayElements.isEmpty == false {
            message.edit(field) { blocks in
                blocks.editChildren { _, block in
                    if let id = fileID(of: block) { visit(id, &block) } else { edit(in: &block, visit) }
                }
            }
        }
    }

    private static func fileID(of block: JSONNode) -> String? {
        for place in places {
            let node = place.reduce(Optional(block)) { $0?[$1] }
            if let id = node?.stringValue.flatMap(fileID(inPlaceholder:)) { return id }
        }
        return nil
    }

    private static func fileID(inPlaceholder text: String) -> String? {
        guard text.utf8.count <= longestPlaceholder else { return nil }
        let encoded = text.hasPrefix("data:") ? text.drop { $0 != "," }.dropFirst() : text[...]
        guard encoded.hasPrefix(encodedScheme) else { return nil }
        let digits = String(encoded.filter { $0 != "=" }.map { $0 == "-" ? "+" : $0 == "_" ? "/" : $0 })
        let padding = String(repeating: "=", count: (4 - digits.count % 4) % 4)
        guard let decoded = Data(base64Encoded: digits + padding) else { return nil }
        return String(decoding: decoded.dropFirst(scheme.utf8.count), as: UTF8.self)
    }

    // MARK: Writing

    static func text(_ text: String, in dialect: Dialect) -> JSONValue {
        ["type": dialect == .openAIResponses ? "input_text" : "text", "text": .string(text)]
    }

    /// The block for the file's real type, whichever type the placeholder's block had.
    static func block(_ file: FileReference, base64: String, in dialect: Dialect) -> JSONValue {
        let url = JSONValue.string("data:\(file.mediaType);base64,\(base64)")
        let isPDF = file.mediaType == FileReference.pdfType
        if dialect == .anthropicMessages {
            let source: JSONValue = ["type": "base64", "media_type": .string(file.mediaType), "data": .string(base64)]
            return ["type": isPDF ? "document" : "image", "source": source]
        }
        if let format = FileSource.audioFormats[file.mediaType] {
            return ["type": "input_audio", "input_audio": ["data": .string(base64), "format": .string(format)]]
        }
        // A file's own name can be personal data, and the model would take it for a part of the document.
        switch (dialect == .openAIResponses, isPDF) {
        case (true, true): return ["type": "input_file", "filename": "document.pdf", "file_data": url]
        case (true, false): return ["type": "input_image", "image_url": url, "detail": "auto"]
        case (false, true): return ["type": "file", "file": ["filename": "document.pdf", "file_data": url]]
        case (false, false): return ["type": "image_url", "image_url": ["url": url]]
        }
    }

    /// Keeps the options of the placeholder's block that the new one can have.
    static func replace(_ block: inout JSONNode, with value: JSONValue) {
        var new = JSONNode(value)
        if let marker = block["cache_control"] { new.set("cache_control", to: JSONValue(marker)) }
        if let detail = (block.given("detail") ?? block["image_url"]?.given("detail")).map({ JSONValue($0) }) {
            if new.blockType == "input_image" { new.set("detail", to: detail) }
            if new.blockType == "image_url" { new.edit("image_url") { $0.set("detail", to: detail) } }
        }
        for option in ["title", "context", "citations"] where new.blockType == "document" {
            if let kept = block[option] { new.set(option, to: JSONValue(kept)) }
        }
        block = new
    }

    /// Chat completions take only text from a tool, so its files follow the results as a user's message.
    static func moveFilesOutOfToolMessages(_ messages: [JSONNode]) -> [JSONNode] {
        var result: [JSONNode] = []
        var files: [JSONValue] = []
        for (place, var message) in messages.enumerated() {
            let parts = message["role"]?.stringValue == "tool" ? message["content"]?.arrayElements ?? [] : []
            let moved = parts.filter { $0.blockType != "text" }
            if !moved.isEmpty {
                files += moved.map { JSONValue($0) }
                let note = text("The result is attached to the next message.", in: .openAIChat)
                message.set(
                    "content", to: .array(parts.filter { $0.blockType == "text" }.map { JSONValue($0) } + [note]))
            }
            result.append(message)
            let isLastResult = messages.dropFirst(place + 1).first?["role"]?.stringValue != "tool"
            guard isLastResult, !files.isEmpty else { continue }
            result.append(JSONNode(["role": "user", "content": .array(files)] as JSONValue))
            files = []
        }
        return result
    }
}

extension FileReference {
    /// Whether a model gets the file as text.
    var isText: Bool {
        mediaType.hasPrefix("text/") || ["json", "xml", "yaml"].contains { mediaType.hasSuffix($0) }
    }

    /// Whether a provider of some dialect takes it as it is.
    func isMedia(in dialect: Dialect) -> Bool {
        mediaType.hasPrefix("image/") || mediaType == Self.pdfType
            || dialect == .openAIChat && FileSource.audioFormats[mediaType] != nil
    }

    /// Spreadsheets export UTF-8 or UTF-16 with a byte order mark.
    func text(from bytes: [UInt8]) throws(Problem) -> String {
        let isUTF16 = bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
        let withoutMark = bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? bytes.dropFirst(3) : bytes[...]
        let text = isUTF16 ? String(bytes: bytes, encoding: .utf16) : String(validating: withoutMark, as: UTF8.self)
        guard let text, !text.utf8.contains(0) else {
            throw Problem(.badRequest, "the file \(id) is not text in UTF-8 or UTF-16; decode it in the agent")
        }
        return "The file \(name):\n\(text)"
    }
}
