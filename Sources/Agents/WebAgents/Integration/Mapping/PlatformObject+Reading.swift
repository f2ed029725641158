import AnalysisKit
import Integrations
import TextEncoding

extension PlatformObject {
    /// Where a platform keeps what: the fields that its documentation describes.
    struct Layout {
        var kind: String
        var fields: [(path: String, meaning: FieldMeaning)]
    }

    /// Reads what the platform's API answers, or the event that its webhook sends.
    ///
    /// Blocks for as long as the text is large: for tool threads.
    /// - Throws: `unreadable` for what is no JSON, `invalidInput` for what holds nothing that could be translated.
    init(
        _ bytes: [UInt8], of platform: IntegrationPlatform, named name: String, limits: Limits
    ) throws(AgentError) {
        let documents = try DocumentNode.read(JSONText.withWholeCharacters(bytes), named: name, limits: limits)
        guard let root = documents.first else { throw .unreadable(path: name, reason: "is empty") }
        // n8n hands over lists of items.
        let payload = root.elements.first ?? root
        let key = Self.objectKey(in: payload, platform)
        let node = key.flatMap { payload[$0] } ?? payload
        let layout = Self.layout(of: node, platform)
        var fields = layout.fields.compactMap { Self.field($0.path, $0.meaning, in: node, platform) }
        switch platform {
        case .notion: fields += Self.notionFields(node)
        case .jira: fields += Self.ownFields(node["fields"], path: "fields.") { $0.hasPrefix("customfield_") }
        case .salesforce: fields += Self.ownFields(node, path: "") { $0.hasSuffix("__c") }
        case .github, .slack, .n8n: break
        }
        let event = Self.eventFields(of: platform).compactMap { Self.field($0.path, $0.meaning, in: payload, platform) }
        let prefix = key.map { $0 + "." } ?? ""
        let readPaths: [String] = fields.map { prefix + $0.name } + event.map(\.name)
        self.platform = platform
        self.fields = fields + event
        kind = layout.kind
        unread = UnreadFields(in: payload, readPaths: Set(readPaths))
        furtherItems = max(0, root.elements.count - 1)
        guard self[.title] != nil || self[.text] != nil || self[.lastName] != nil else {
            let message =
                "contains no \(layout.kind) of \(platform.title): it has neither title nor text. If the "
                + "event carries only ids, fetch the object first"
            let field = name == "object" ? "parameters.object" : "target"
            throw .invalidInput([FieldError(field: field, message: message)])
        }
    }

    /// Events carry the object inside an envelope.
    private static func objectKey(in node: DocumentNode, _ platform: IntegrationPlatform) -> String? {
        let envelopes: [String]
        switch platform {
        case .github: envelopes = ["issue", "pull_request", "workflow_run"]
        case .slack: envelopes = ["event", "message"]
        case .jira: envelopes = ["issue"]
        case .notion, .n8n, .salesforce: envelopes = []
        }
        return envelopes.first { node[$0]?.members.isEmpty == false }
    }

    private static func field(
        _ path: String, _ meaning: FieldMeaning, in node: DocumentNode, _ platform: IntegrationPlatform
    ) -> ObjectField? {
        let found = node.values(at: path)
        guard let first = found.first else { return nil }
        var field = ObjectField(meaning: meaning, name: path.replacing(".*", with: ""), line: first.line, values: [])
        if meaning == .text || meaning == .comment {
            field.text = text(first, platform)
            return field.text.isEmpty ? nil : field
        }
        field.values = found.compactMap(\.text).filter { !$0.trimmed.isEmpty }
        return field.values.isEmpty ? nil : field
    }

    private static func text(_ node: DocumentNode, _ platform: IntegrationPlatform) -> RichText {
        let text = node.text ?? ""
        return switch platform {
        case .github: RichText(markdown: text)
        case .slack: RichText(slack: text)
        case .jira where !node.members.isEmpty: RichText(jira: node)
        case .jira, .n8n, .notion, .salesforce: RichText(plain: text)
        }
    }

    /// Fields that a customer has added.
    private static func ownFields(
        _ node: DocumentNode?, path: String, where isOwn: (String) -> Bool
    ) -> [ObjectField] {
        (node?.members ?? []).filter { isOwn($0.name) }.compactMap { member -> ObjectField? in
            let value = member.value
            let parts = [value] + value.elements
            let texts = parts.compactMap { $0.text ?? $0["value"]?.text ?? $0["name"]?.text ?? $0["displayName"]?.text }
            guard !texts.isEmpty else { return nil }
            return ObjectField(meaning: .other, name: path + member.name, line: member.line, values: texts)
        }
    }

    // MARK: Notion

    /// A page keeps its fields under names that its users choose; their types tell what they are.
    private static func notionFields(_ page: DocumentNode) -> [ObjectField] {
        var fields = (page["properties"]?.members ?? []).compactMap(notionField)
        let key = page["children"] != nil ? "children" : "results"
        let content = page[key]
        let text = RichText(notion: content?.elements ?? [])
        if let content, !text.isEmpty {
            fields.append(ObjectField(meaning: .text, name: key, line: content.line, values: [], text: text))
        }
        return fields
    }

    private static func notionField(_ property: DocumentNode.Member) -> ObjectField? {
        guard let type = property.value["type"]?.string, let value = property.value[type] else { return nil }
        let name = property.name.lowercased()
        var meaning = FieldMeaning.other
        var values = [value.text ?? value["name"]?.text ?? value["start"]?.text].compactMap(\.self)
        switch type {
        case "title", "rich_text":
            let runs = RichText.notionRuns(value.elements)
            values = runs.isEmpty ? [] : [runs.map(\.text).joined()]
            if type == "title" { meaning = .title }
        case "multi_select", "people":
            values = value.elements.compactMap { $0["name"]?.text }
            meaning = type == "people" ? .assignees : .labels
        case "status": meaning = .state
        case "select" where name == "priority": meaning = .priority
        case "select" where name == "status": meaning = .state
        case "date" where name.contains("due") || name.contains("deadline"): meaning = .dueDate
        case "email": meaning = .email
        case "phone_number": meaning = .phone
        case "url": meaning = .website
        // Notion computes them.
        case "created_time", "created_by", "last_edited_time", "last_edited_by", "button": return nil
        case "relation", "files", "rollup", "formula":
            if values.isEmpty, !value.elements.isEmpty || !value.members.isEmpty { values = ["(\(type))"] }
        default: break
        }
        values = values.filter { !$0.trimmed.isEmpty }
        guard !values.isEmpty else { return nil }
        return ObjectField(
            meaning: meaning, name: "properties.\(property.name)", line: property.line, values: values)
    }
}
