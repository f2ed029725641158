public import ClusterState
import Digests
import SwiftProtobuf
import TextEncoding

/// Turns the name and the type that an untrusted sender has given into ones that are safe to store and show.
extension FileReference {
    public static let pdfType = "application/pdf"
    public static let genericType = "application/octet-stream"
    /// A browser runs no script in these.
    public static let rasterTypes: Set<String> = ["image/gif", "image/jpeg", "image/png", "image/webp"]
    /// How much of its start decides a file's type.
    public static let signatureBytes = 64

    private static let longestExtension = 16
    private static let typesByExtension = [
        "csv": "text/csv", "htm": "text/html", "html": "text/html", "json": "application/json", "log": "text/plain",
        "md": "text/markdown", "txt": "text/plain", "xml": "application/xml", "svg": "image/svg+xml",
        "tsv": "text/tab-separated-values", "yaml": "application/yaml", "yml": "application/yaml",
        "heic": "image/heic", "heif": "image/heif", "mp3": "audio/mpeg", "wav": "audio/wav", "mp4": "video/mp4",
        "zip": "application/zip", "docx": "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
        "xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
    ]
    /// HTTP clients send these when their user has named no type.
    private static let unspecificTypes = [genericType, "application/x-www-form-urlencoded", "binary/octet-stream"]

    /// Describes new content. Equal content with an equal name gets the same ID from the same owner.
    /// - Parameter start: the first `signatureBytes` of the content.
    public init(
        name: String, claimedType: String, start: [UInt8], size: Int, sha256: String, owner: FileOwner, tenant: String
    ) {
        self.init()
        self.name = Self.cleaned(name: name)
        mediaType = Self.mediaType(claimed: claimedType, name: self.name, start: start)
        self.size = UInt64(size)
        self.sha256 = sha256
        let identity = [tenant, owner.label(tenant: tenant), sha256, mediaType, self.name].joined(separator: "\0")
        id = Self.idPrefix + Hexadecimal.text(Digest.sha256(Array(identity.utf8))).prefix(Self.idDigits)
    }

    static func cleaned(name: String) -> String {
        let last = name.unicodeScalars.split(omittingEmptySubsequences: false) { $0 == "/" || $0 == "\\" }.last
        let kept = (last.map(Array.init) ?? []).filter { scalar in
            scalar.properties.generalCategory != .control && !scalar.properties.isBidiControl
        }
        let text = String(String.UnicodeScalarView(kept)).trimmed
        guard !text.utf8.allSatisfy({ $0 == UInt8(ascii: ".") }) else { return "file" }
        guard text.utf8.count > textBytes else { return text }
        let ending = fileExtension(of: text).map { ".\($0)" } ?? ""
        return text.cut(toBytes: textBytes - ending.utf8.count) + ending
    }

    private static func fileExtension(of name: String) -> String? {
        guard let dot = name.utf8.lastIndex(of: UInt8(ascii: ".")) else { return nil }
        let ending = name.utf8[dot...].dropFirst()
        return ending.count <= longestExtension ? String(decoding: ending, as: UTF8.self) : nil
    }

    /// The types that models and browsers open come only from the content.
    static func mediaType(claimed: String, name: String, start: [UInt8]) -> String {
        if let detected = detectedType(start) { return detected }
        let given = String(claimed.prefix { $0 != ";" }).trimmed.lowercased()
        if rasterTypes.contains(given) || given == pdfType { return genericType }
        if isWellFormed(type: given), !unspecificTypes.contains(given) { return given }
        return fileExtension(of: name).flatMap { typesByExtension[$0.lowercased()] } ?? genericType
    }

    private static func detectedType(_ start: [UInt8]) -> String? {
        if start.starts(with: [0xFF, 0xD8, 0xFF]) { return "image/jpeg" }
        if start.starts(with: [0x89] + "PNG\r\n\u{1A}\n".utf8) { return "image/png" }
        if start.starts(with: "GIF87a".utf8) || start.starts(with: "GIF89a".utf8) { return "image/gif" }
        if start.starts(with: "RIFF".utf8), start.dropFirst(8).starts(with: "WEBP".utf8) { return "image/webp" }
        // Some generators write a byte order mark or white space first.
        let text = start.drop { [0xEF, 0xBB, 0xBF, 0x20, 0x09, 0x0A, 0x0D].contains($0) }
        return text.starts(with: "%PDF-".utf8) ? pdfType : nil
    }

    private static func isWellFormed(type: String) -> Bool {
        let halves = type.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        let allowed = Set("abcdefghijklmnopqrstuvwxyz0123456789.+-_".utf8)
        return type.utf8.count <= textBytes && halves.count == 2
            && halves.allSatisfy { !$0.isEmpty && $0.allSatisfy(allowed.contains) }
    }
}
