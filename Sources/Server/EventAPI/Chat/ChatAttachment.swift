import APICore
import ClusterState
import Egress
import JSON
import Storage
import SwiftProtobuf

/// A file in the message of a chat client.
struct ChatAttachment {
    enum Source {
        case memory([UInt8])
        /// The number under which `AttachmentFilter` has it.
        case filtered(Int)
        /// A file that the client has got as a link.
        case stored(id: String)
    }

    private static let partTypes: Set<String> = ["audio", "binary", "document", "file", "image", "video"]

    let name: String
    let mediaType: String
    let source: Source

    /// Nil for a part that is not a file. It reads the AI SDK's `file`, and AG-UI's `binary` and parts with a `source`.
    init?(_ part: JSONValue) throws(Problem) {
        guard Self.partTypes.contains(part["type"]?.stringValue ?? "") else { return nil }
        name = (part["filename"] ?? part["metadata"]?["filename"] ?? part["metadata"]?["name"])?.stringValue ?? ""
        let declaredType = (part["mediaType"] ?? part["mimeType"] ?? part["source"]?["mimeType"])?.stringValue
        let text = (part["data"] ?? part["url"] ?? part["source"]?["value"])?.stringValue
        guard let text else { throw .invalid("messages", "an attachment has neither data nor a URL") }
        var content = text.utf8[...]
        var isBase64 = part["data"] != nil || part["source"]?["type"] == "data"
        var typeInURL = ""
        if text.hasPrefix("data:"), let comma = content.firstIndex(of: UInt8(ascii: ",")) {
            let header = String(decoding: content[..<comma].dropFirst("data:".count), as: UTF8.self)
            typeInURL = header
            isBase64 = header.hasSuffix(";base64")
            content = content[comma...].dropFirst()
        } else if text == "data:" {
            // Chromium reads an empty file like this.
            content = content.dropFirst(content.count)
        } else if !isBase64 {
            guard let id = FileLinks.fileID(inLink: text) else {
                throw .invalid("messages", "an attachment must be a data URL, because AMAS fetches no URL")
            }
            mediaType = ""
            source = .stored(id: id)
            return
        }
        mediaType = declaredType.flatMap { $0.isEmpty ? nil : $0 } ?? typeInURL
        source = try Self.source(String(decoding: content, as: UTF8.self), isBase64: isBase64)
    }

    private static func source(_ text: String, isBase64: Bool) throws(Problem) -> Source {
        if isBase64, text.hasPrefix(AttachmentScanner.marker), let number = Int(text.dropFirst()) {
            return .filtered(number)
        }
        let bytes =
            isBase64
            ? [UInt8](base64: text.utf8.filter { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") })
            : PercentEncoding.decode(text[...], plusIsSpace: false).map { Array($0.utf8) }
        guard let bytes else { throw invalidData }
        return .memory(bytes)
    }

    private static let invalidData = Problem.invalid("messages", "an attachment is not valid Base64")

    /// What the file is, or will be, in its conversation.
    func reference(among contents: [AttachmentFilter.Content], of destination: FileDestination) throws(Problem)
        -> FileReference
    {
        let content: AttachmentFilter.Content
        switch source {
        case .stored(let id): return .with { $0.id = id }
        case .memory(let bytes): content = AttachmentFilter.Content(bytes)
        case .filtered(let number):
            guard contents.indices.contains(number), contents[number].isValid else { throw Self.invalidData }
            content = contents[number]
        }
        return FileReference(
            name: name, claimedType: mediaType, start: content.start, size: content.size, sha256: content.sha256,
            owner: destination.owner, tenant: destination.tenant)
    }
}
