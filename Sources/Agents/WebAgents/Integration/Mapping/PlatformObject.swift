import AgentRuntime
import AnalysisKit
import Integrations

/// What a field of an object means, whatever its platform calls it.
enum FieldMeaning: String, Sendable, Hashable {
    case title, text, link, labels, state, priority, kind, assignees, author, company, email, phone, website
    case firstName = "first name"
    case lastName = "last name"
    case jobTitle = "job title"
    case dueDate = "due date"
    case source
    /// The comment or review that an event is about.
    case comment
    case commentAuthor = "comment author"
    /// Numbers and keys that people use.
    case identifier
    case created, updated
    /// Content that only its own platform, or only this customer, knows.
    case other

    /// What every platform sets by itself.
    var isBookkeeping: Bool {
        switch self {
        case .identifier, .created, .updated: true
        case .title, .text, .link, .labels, .state, .priority, .kind, .assignees, .author, .company, .email, .phone,
            .website, .firstName, .lastName, .jobTitle, .dueDate, .source, .comment, .commentAuthor, .other:
            false
        }
    }
}

/// One field of an object that holds something.
struct ObjectField: Sendable {
    var meaning: FieldMeaning
    /// The path to it: `fields.priority.name`.
    var name: String
    var line: Int
    var values: [String]
    /// Of a text with forms.
    var text = RichText()

    var shown: String { text.isEmpty ? values.joined(separator: ", ") : text.firstLine }

    /// For people.
    var label: String {
        let words = meaning == .other ? name.split(separator: ".").last.map(String.init) ?? name : meaning.rawValue
        return words.capitalisedFirst
    }
}

/// An issue, message, page, lead or workflow run as its platform answers or sends it, as far as it can be translated.
struct PlatformObject: Sendable {
    let platform: IntegrationPlatform
    /// `issue`, `message`, …
    let kind: String
    /// In the order of the platform's documentation, the user's own last.
    var fields: [ObjectField]
    let unread: UnreadFields
    /// The number of objects after the first, if the payload is a list.
    let furtherItems: Int

    subscript(meaning: FieldMeaning) -> ObjectField? { fields.first { $0.meaning == meaning } }

    /// Halves the longest text. Returns false if there is nothing left to cut.
    mutating func shorten() -> Bool {
        let lengths = fields.map(\.text.plain.utf8.count)
        guard let place = lengths.indices.max(by: { lengths[$0] < lengths[$1] }) else { return false }
        let blocks = fields[place].text.blocks
        if blocks.count > 1 {
            fields[place].text = RichText(Array(blocks.prefix(blocks.count / 2)))
            return true
        }
        guard let block = blocks.first, block.text.count > 1 else { return false }
        fields[place].text = RichText(plain: String(block.text.prefix(block.text.count / 2)))
        return true
    }
}

extension DocumentNode {
    /// The values at the end of a path such as `labels.*.name`, where `*` stands for each element.
    func values(at path: String) -> [DocumentNode] {
        var nodes = [self]
        for name in path.split(separator: ".") {
            nodes = name == "*" ? nodes.flatMap(\.elements) : nodes.compactMap { $0[String(name)] }
        }
        return nodes
    }
}
