import JSON

/// The JSON object that stands for a stored file wherever a value is.
struct FileReference: Equatable {
    private static let idPrefix = "file_"
    private static let idDigits = 32

    let id: String
    /// Untrusted: see `LocalFileName`.
    let name: String
    let size: Int
    let sha256: String

    init?(_ value: JSONValue) {
        guard value["type"]?.stringValue == "amas.file", let id = value["id"]?.stringValue, Self.isID(id),
            let name = value["name"]?.stringValue, let size = value["size"]?.integerValue,
            let sha256 = value["sha256"]?.stringValue
        else { return nil }
        self.id = id
        self.name = name
        self.size = Int(clamping: size)
        self.sha256 = sha256
    }

    static func isID(_ text: String) -> Bool {
        let digits = text.dropFirst(idPrefix.count)
        return text.hasPrefix(idPrefix) && digits.count == idDigits
            && digits.allSatisfy { "0123456789abcdef".contains($0) }
    }

    /// The references at any depth of the values, in order and once for each file.
    static func all(in values: [JSONValue]) -> [FileReference] {
        var references: [FileReference] = []
        var ids: Set<String> = []
        var pending = Array(values.reversed())
        while let value = pending.popLast() {
            if let reference = FileReference(value) {
                if ids.insert(reference.id).inserted { references.append(reference) }
            } else if case .object(let object) = value {
                pending += object.members.reversed().map { $0.value }
            } else if case .array(let elements) = value {
                pending += elements.reversed()
            }
        }
        return references
    }

    /// One line for a person.
    var summary: String { "\(LocalFileName.safe(name)) (\(Terminal.size(size)))" }

    var downloadCommand: String { "amas files download \(id)" }
}
