import JSON

/// An item of a stream for which the chat protocols have a part of their own.
enum TypedItem {
    struct Source: Sendable {
        let url: String
        let title: String?

        /// `url`, and `title` if there is one.
        var members: [String: JSONValue] {
            var members: [String: JSONValue] = ["url": .string(url)]
            members["title"] = title.map(JSONValue.string)
            return members
        }
    }

    struct NamedData: Sendable {
        let name: String
        /// A later item with the same name and ID replaces this one.
        let id: String?
        let value: JSONValue
    }

    case reasoning(String)
    case source(Source)
    case data(NamedData)

    private static let nameBytes = 1...64
    private static let linkPrefixes = ["http://", "https://", "/"]

    /// Nil for other items and for malformed ones, which clients get as plain values.
    init?(_ item: JSONValue) {
        switch item["type"]?.stringValue {
        case "amas.reasoning":
            guard let text = item["text"]?.stringValue else { return nil }
            self = .reasoning(text)
        case "amas.source":
            guard let url = item["url"]?.stringValue, Self.isLink(url) else { return nil }
            self = .source(Source(url: url, title: item["title"]?.stringValue))
        case "amas.data":
            guard let name = item["name"]?.stringValue, Self.isName(name) else { return nil }
            self = .data(NamedData(name: name, id: item["id"]?.stringValue, value: item["data"] ?? .null))
        default: return nil
        }
    }

    /// Pages show a source as a link, and a model may have chosen it, so it must not be able to run a script.
    private static func isLink(_ url: String) -> Bool {
        let lowercased = url.lowercased().utf8
        return linkPrefixes.contains { lowercased.starts(with: $0.utf8) }
    }

    private static func isName(_ name: String) -> Bool {
        nameBytes.contains(name.utf8.count)
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_" || $0 == "-") }
    }
}
