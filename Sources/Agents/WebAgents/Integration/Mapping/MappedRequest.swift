import AgentRuntime
import AnalysisKit
import Integrations
import JSON

/// A request by which a platform makes an object, in the form that its documentation describes.
struct MappedRequest {
    /// `issue`, `message`, …
    var kind: String
    /// Of the platform's API; all of them are sent by POST.
    var path: String
    var body: JSONValue
}

extension RequestDraft {
    mutating func request() -> MappedRequest {
        switch target {
        case .github: githubIssue()
        case .slack: slackMessage()
        case .n8n: workflowCall()
        case .notion: notionPage()
        case .jira: jiraIssue()
        case .salesforce: salesforceLead()
        }
    }

    private mutating func githubIssue() -> MappedRequest {
        var body: [String: JSONValue] = ["title": .string(title(as: "title", atMost: 256))]
        let text = text(as: "body")
        if !text.isEmpty { body["body"] = .string(fitted(text.markdown, as: "body", atMost: 65_536)) }
        if let labels = take(.labels, as: "labels") { body["labels"] = .array(labels.values.map { .string($0) }) }
        // Other platforms know people by other names.
        if object.platform == .github, let people = take(.assignees, as: "assignees") {
            body["assignees"] = .array(people.values.map { .string($0) })
        }
        return MappedRequest(
            kind: "issue", path: "/repos/\(destination ?? "{owner}/{repo}")/issues", body: JSONValue(members: body))
    }

    private mutating func slackMessage() -> MappedRequest {
        let title = title(as: "header", atMost: 150)
        var blocks: [JSONValue] = [["type": "header", "text": ["type": "plain_text", "text": .string(title)]]]
        let text = text(as: "section")
        let fields = details(as: "section fields", atMost: 10).map { detail -> JSONValue in
            let value = fitted(RichText.slackPlain(detail.value), as: detail.label, atMost: 800)
            return ["type": "mrkdwn", "text": .string("*\(RichText.slackPlain(detail.label))*\n\(value)")]
        }
        if !fields.isEmpty { blocks.append(["type": "section", "fields": .array(fields)]) }
        let sections = text.slackSections(beside: blocks)
        if sections.last == RichText.shortenedNotice { cut("a message takes about 13,000 characters") }
        blocks.insert(
            contentsOf: sections.map { ["type": "section", "text": ["type": "mrkdwn", "text": .string($0)]] }, at: 1)
        // What notifications show, and clients without blocks.
        var body: [String: JSONValue] = ["text": .string(RichText.slackPlain(title)), "blocks": .array(blocks)]
        if let destination {
            body["channel"] = .string(destination)
        } else {
            lacks("channel", "parameters.destination names it")
        }
        return MappedRequest(kind: "message", path: "/api/chat.postMessage", body: JSONValue(members: body))
    }

    private mutating func notionPage() -> MappedRequest {
        let title = title(as: "title", atMost: 2_000)
        var text = text(as: "children")
        let details = details(as: "children", atMost: 30).map { detail in
            RichText.Block(
                kind: .bullet,
                runs: [
                    RichText.Run(text: detail.label, style: RichText.Style(isBold: true)),
                    RichText.Run(text: ": \(detail.value)"),
                ])
        }
        text.blocks = details + text.blocks
        let batches = text.notionBatches
        if batches.count > 1 { cut("one request takes \(batches[0].count) of the \(batches.joined().count) blocks") }
        // The key is the property's id, which is the same whatever people call it.
        let name: JSONValue = ["title": .array(RichText.notionText([RichText.Run(text: title)]))]
        var body: [String: JSONValue] = ["properties": ["title": name], "children": .array(batches[0])]
        if let destination {
            let (kind, identifier) = destination.halves(at: ":") ?? ("page", destination)
            let key = ["database": "database_id", "data_source": "data_source_id"][kind] ?? "page_id"
            body["parent"] = .object([key: .string(identifier)])
        } else {
            lacks("parent", "parameters.destination names a page, or 'data_source:ID'")
        }
        return MappedRequest(kind: "page", path: "/v1/pages", body: JSONValue(members: body))
    }

    private mutating func jiraIssue() -> MappedRequest {
        let description = text(as: "fields.description")
        if description.jira.written().count > RichText.jiraDocumentBytes {
            cut("fields.description takes \(Grouped.count(RichText.jiraDocumentBytes)) bytes")
        }
        var fields: [String: JSONValue] = [
            "summary": .string(title(as: "fields.summary", atMost: 255)),
            "description": description.jiraDocument(),
        ]
        let labels = take(.labels, as: "fields.labels")?.values ?? []
        // A label of Jira is one word.
        if !labels.isEmpty { fields["labels"] = .array(labels.map { .string($0.replacing(" ", with: "-")) }) }
        let usual = ["highest", "high", "medium", "low", "lowest"]
        if let priority = object[.priority]?.shown, usual.contains(priority.lowercased()) || object.platform == .jira {
            _ = take(.priority, as: "fields.priority")
            fields["priority"] = ["name": .string(priority.capitalisedFirst)]
        }
        if let day = object[.dueDate]?.shown.prefix(10), DataText.seconds(String(day)) != nil {
            _ = take(.dueDate, as: "fields.duedate")
            fields["duedate"] = .string(String(day))
        }
        var kind = labels.contains { $0.lowercased() == "bug" } ? "Bug" : "Task"
        if let given = take(.kind, as: "fields.issuetype")?.shown { kind = given.capitalisedFirst }
        fields["issuetype"] = ["name": .string(kind)]
        if let destination {
            fields["project"] = ["key": .string(destination)]
        } else {
            lacks("fields.project", "parameters.destination names its key")
        }
        return MappedRequest(kind: "issue", path: "/rest/api/3/issue", body: ["fields": JSONValue(members: fields)])
    }

    private mutating func salesforceLead() -> MappedRequest {
        var body: [String: JSONValue] = [:]
        let names: [(FieldMeaning, String, Int)] = [
            (.firstName, "FirstName", 40), (.lastName, "LastName", 80), (.company, "Company", 255),
            (.jobTitle, "Title", 128), (.email, "Email", 80), (.phone, "Phone", 40), (.website, "Website", 255),
            (.source, "LeadSource", 255),
        ]
        for (meaning, name, limit) in names {
            guard let value = take(meaning, as: name)?.shown else { continue }
            body[name] = .string(fitted(value, as: name, atMost: limit))
        }
        // Lists of values that each organisation keeps for itself.
        if object.platform == .salesforce {
            body["Status"] = take(.state, as: "Status").map { .string($0.shown) }
            body["Rating"] = take(.priority, as: "Rating").map { .string($0.shown) }
        }
        // Who wrote the issue or message is the person to talk to.
        if body["LastName"] == nil, let person = take(.author, as: "LastName")?.shown {
            let words = person.split(separator: " ")
            body["LastName"] = .string(fitted(words.last.map(String.init) ?? person, as: "LastName", atMost: 80))
            let first = words.dropLast().joined(separator: " ")
            if !first.isEmpty { body["FirstName"] = .string(fitted(first, as: "FirstName", atMost: 40)) }
        }
        if body["LastName"] == nil { lacks("LastName", "the object names no person") }
        if body["Company"] == nil { lacks("Company", "the object names none") }
        let title = take(.title, as: "Description")?.shown
        let text = [title, text(as: "Description").plain].compactMap(\.self).filter { !$0.isEmpty }
        if !text.isEmpty {
            let words = text.joined(separator: "\n\n")
            body["Description"] = .string(fitted(words, as: "Description", atMost: 32_000))
        }
        return MappedRequest(kind: "lead", path: "/services/data/v62.0/sobjects/Lead", body: JSONValue(members: body))
    }

    /// The Webhook node takes any JSON.
    private mutating func workflowCall() -> MappedRequest {
        let body: JSONValue = [
            "platform": .string(object.platform.rawValue), "kind": .string(object.kind),
            "fields": JSONValue(members: allFields()),
        ]
        return MappedRequest(kind: "event", path: "/webhook/\(destination ?? "{path}")", body: body)
    }
}
