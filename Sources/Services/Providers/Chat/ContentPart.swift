/// One part of a message.
public enum ContentPart: Sendable, Hashable {
    case text(String)
    case image(ImageSource)

    public var text: String? { if case .text(let text) = self { text } else { nil } }
    var image: ImageSource? { if case .image(let image) = self { image } else { nil } }
}

/// An image in a message. AMAS never fetches it; a provider may.
public struct ImageSource: Sendable, Hashable {
    /// An http(s) URL, or `data:MEDIA_TYPE;base64,DATA`.
    public let url: String
    /// OpenAI's `low`, `high` or `auto`.
    public let detail: String?

    /// Nil for any other kind of URL: a model server might read `file:` URLs from its own disk.
    public init?(url: String, detail: String? = nil) {
        (self.url, self.detail) = (url, detail)
        guard inline != nil || url.hasPrefix("https://") || url.hasPrefix("http://") else { return nil }
    }

    /// Nil for an image that the provider must fetch.
    var inline: (mediaType: String, base64: String)? {
        let head = url.utf8.prefix(128)
        guard url.hasPrefix("data:"), let comma = head.firstIndex(of: UInt8(ascii: ",")),
            url[..<comma].hasSuffix(";base64")
        else { return nil }
        let mediaType = url[..<comma].dropFirst("data:".count).prefix { $0 != ";" }
        return (String(mediaType), String(url[url.utf8.index(after: comma)...]))
    }
}
