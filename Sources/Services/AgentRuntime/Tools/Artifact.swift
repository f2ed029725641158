import JSON
import Patches

/// A document that a tool has made, ready to be saved and used: a chart, a manifest, a changelog.
public struct Artifact: Sendable, Hashable, Codable {
    /// A file name, unique within a result.
    public var name: String
    public var mediaType: String
    public var content: String

    public init(_ name: String, mediaType: String, content: String) {
        self.name = name
        self.mediaType = mediaType
        self.content = content
    }

    /// A patch is checked when it is written, and stored byte for byte.
    public var isPatch: Bool { name == Patch.artifactName }

    enum CodingKeys: String, CodingKey {
        case name, content
        case mediaType = "media_type"
    }

    /// The JSON schema of an artifact.
    static let schema: JSONValue = [
        "type": "object", "required": ["name", "media_type", "content"],
        "properties": [
            "name": ["type": "string"], "media_type": ["type": "string"], "content": ["type": "string"],
        ],
    ]
}
