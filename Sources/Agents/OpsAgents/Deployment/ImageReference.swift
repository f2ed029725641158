/// The name of a container image: `registry:5000/team/app:1.2@sha256:…`.
struct ImageReference: Sendable, Hashable {
    /// With the registry, without tag and digest.
    var name: String
    var tag: String?
    var digest: String?
    /// As written.
    var text: String

    init(_ text: String) {
        self.text = text
        var rest = text[...]
        if let at = rest.firstIndex(of: "@") {
            digest = String(rest[rest.index(after: at)...])
            rest = rest[..<at]
        }
        // A colon before the last slash belongs to the registry's port.
        let path = rest.lastIndex(of: "/") ?? rest.startIndex
        if let colon = rest[path...].firstIndex(of: ":") {
            tag = String(rest[rest.index(after: colon)...])
            rest = rest[..<colon]
        }
        name = String(rest)
    }

    /// Tags that their publishers move with every build.
    private static let movingTags: Set<String> = ["latest", "main", "master", "edge", "nightly"]

    /// True where the same name can mean another image tomorrow. Names with variables in them are not judged.
    var isMoving: Bool {
        guard digest == nil, !text.contains("$"), !text.contains("{{"), !text.isEmpty else { return false }
        return tag.map(Self.movingTags.contains) ?? true
    }
}
