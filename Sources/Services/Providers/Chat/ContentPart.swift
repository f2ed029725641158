/// One part of a message.
public enum ContentPart: Sendable, Hashable {
    case text(String)
    case image(ImageSource)
    case file(FileSource)

    public var text: String? { if case .text(let text) = self { text } else { nil } }
    var image: ImageSource? { if case .image(let image) = self { image } else { nil } }

    /// The content of an inline image or PDF.
    public var base64: String? {
        switch self {
        case .text: nil
        case .image(let image): image.inline?.base64
        case .file(let file): file.pdf
        }
    }

    public func redacted(by redact: (String) -> String) -> ContentPart {
        switch self {
        case .text(let text): .text(redact(text))
        case .image(let image) where !ImageSource.isExemptFromRedaction(image.url):
            ImageSource(url: redact(image.url), detail: image.detail).map { ContentPart.image($0) }
                ?? .note(omitting: "image")
        case .image, .file: self
        }
    }

    /// Takes the place of a block that a provider cannot read, so that the model knows of the omission.
    public static func note(omitting kind: String) -> ContentPart {
        .text("[Content of type \(kind.prefix(64)) was omitted here, because this model cannot read it.]")
    }
}

/// A document, a recording or another file in a message. Only inline PDFs can be translated.
public struct FileSource: Sendable, Hashable {
    public static let pdfType = "application/pdf"
    public static let pdfPrefix = "data:\(pdfType);base64,"
    /// The recordings that chat completions take, with the format's name.
    public static let audioFormats = [
        "audio/mp3": "mp3", "audio/mpeg": "mp3", "audio/wav": "wav", "audio/x-wav": "wav",
    ]

    /// The client's name for the type of block.
    let kind: String
    /// The content in base64.
    let pdf: String?

    public init(kind: String, pdf: String?) {
        self.kind = kind
        self.pdf = pdf
    }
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

    /// The provider fetches a file's URL, which may be signed, so only one with a user or password is redacted.
    static func isExemptFromRedaction(_ url: String) -> Bool {
        guard let scheme = ["https://", "http://"].first(where: url.hasPrefix) else { return url.hasPrefix("data:") }
        return !url.dropFirst(scheme.count).prefix { $0 != "/" }.contains("@")
    }

    func isReadable(in dialect: Dialect, _ quirks: ProviderQuirks) -> Bool {
        quirks.takesImages != false && (dialect.fetchesImages || url.hasPrefix("data:"))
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
