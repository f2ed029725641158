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

    /// Words that a tag uses for the platform below the program. Their numbers are not the program's version.
    private static let platforms: Set<Substring> = [
        "alpine", "debian", "ubuntu", "centos", "rockylinux", "oraclelinux", "ubi", "al", "ltsc", "amd", "arm", "armv",
        "aarch", "x", "ppc", "jdk", "jre", "java", "php", "py", "python", "cuda",
    ]
    /// Images whose releases have code names, such as `debian:bookworm`.
    private static let distributions: Set<Substring> = ["debian", "ubuntu", "buildpack-deps", "minideb", "ros"]
    /// The tags of those images that follow new releases.
    private static let channels: Set<Substring> = [
        "stable", "oldstable", "oldoldstable", "testing", "unstable", "sid", "experimental", "rolling", "devel", "curl",
        "scm", "main", "master", "edge", "nightly", "slim",
    ]

    /// The name without registry and owner.
    var repository: Substring { name.split(separator: "/").last ?? "" }

    var hasVariable: Bool { text.contains("$") || text.contains("{{") }

    /// Whether the reference names no version, as in `node`, `node:lts` and `node:alpine3.20`. References with
    /// variables are not judged.
    var isMoving: Bool {
        guard digest == nil, !hasVariable, !text.isEmpty else { return false }
        let parts = (tag ?? "").lowercased().split(separator: "-")
        guard let first = parts.first, !parts.contains("latest") else { return true }
        if Self.distributions.contains(repository), !Self.channels.contains(first) { return false }
        return !parts.contains { part in
            let word = part.prefix(while: \.isLetter)
            return part.contains(where: \.isNumber) && (!Self.platforms.contains(word) || word == repository)
        }
    }

    /// Whether the reference has a digest, a three-part version, a date or a commit. Publishers usually update
    /// shorter versions, such as `node:22`, in place.
    var isExact: Bool {
        guard digest == nil else { return true }
        return (tag ?? "").split(separator: "-").contains { part in
            part.split(separator: ".").count >= 3 || (part.count >= 7 && part.allSatisfy(\.isHexDigit))
        }
    }
}
