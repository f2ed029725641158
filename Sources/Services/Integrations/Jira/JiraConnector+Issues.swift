import Egress
import JSON

extension JiraConnector {
    /// The label of an issue is this followed by the marker.
    static let labelPrefix: String = "amas-"

    private static let project: Field = Field("project", .text, "The project's key; config.project by default.")
    private static let optionalFields: [Field] = [
        Field("labels", .texts, "Labels to add."), Field("priority", .text, "The name of a priority."),
        Field("fields", .object, "Further fields in Jira's own format, by id."),
    ]

    static let createIssue: Action = Action(
        "create_issue", "Creates an issue.",
        [
            project, Field("summary", .text, "The summary.", required: true),
            Field("description", .markdown, "The description."),
            Field("issue_type", .text, "The name of the issue type.", default: "Task"),
        ] + optionalFields
    ) { input in
        let description = input.text("description").map(RichText.init(parameter:))
        let step = try create(input, summary: input.required("summary"), description: description, type: "Task")
        return Stage(step, lookup(input))
    }

    static let createBug: Action = Action(
        "create_bug_from_scan", "Files a bug for a finding, unless it has one already.",
        [
            project, Field("finding", .object, "The finding.", required: true),
            Field("target", .text, "What was scanned."), Field("task_id", .text, "The scan's task id."),
            Field("issue_type", .text, "The name of the issue type.", default: "Bug"),
        ] + optionalFields
    ) { input in
        let finding = ScanFinding(value: input["finding"] ?? [:])
        let facts: KeyValuePairs<String, String?> = [
            "Severity": finding.severity, "Location": finding.location, "Target": input.text("target"),
            "Task": input.text("task_id"), "Fingerprint": finding.value.text("fingerprint"),
        ]
        let items = facts.compactMap { name, value -> RichText.Block? in
            guard let value else { return nil }
            let label = RichText.Run(text: "\(name): ", style: RichText.Style(isBold: true))
            return RichText.Block(kind: .bullet, runs: [label, RichText.Run(text: value.line(limitedTo: 1_000))])
        }
        let description = RichText(items + finding.details.flatMap { RichText(plain: $0).blocks })
        let summary = "[\(finding.severity)] \(finding.title)" + (finding.location.map { " in \($0)" } ?? "")
        let creation = try create(input, summary: summary, description: description, type: "Bug")
        let step = search(input) { issues in
            guard let issues else { return .refused("Jira's search returned no list of issues") }
            return issues.first.map { .done(result($0, input).merging(["existing": true])) } ?? creation
        }
        return Stage(step, lookup(input))
    }

    static let updateIssue: Action = Action(
        "update_issue", "Changes the fields of an issue.",
        [issue, Field("summary", .text, "The new summary."), Field("description", .markdown, "The new description.")]
            + optionalFields
    ) { input in
        let key = try key(input)
        let description = input.text("description").map(RichText.init(parameter:))
        let fields = try fields(input, summary: input.text("summary"), description: description)
        let additions = try labels(input).map { label -> JSONValue in ["add": label] }
        guard !fields.pairs.isEmpty || !additions.isEmpty else {
            throw Refusal("nothing to change: give a field or label")
        }
        let body = JSONValue.compact([
            "fields": fields, "update": additions.isEmpty ? nil : ["labels": .array(additions)],
        ])
        let step = Step.write(request(.put, "/issue/\(key)", body)) { _ in .done(result(["key": key.json], input)) }
        return Stage(step, .idempotent)
    }

    static let issue: Field = Field("issue", .text, "The issue's key or id.", required: true)

    static func key(_ input: ActionInput) throws -> String {
        let key = try input.required("issue")
        guard key.isWord(allowing: "_-") else {
            throw Refusal("parameters.issue must be a key such as SEC-12, or an id")
        }
        return key
    }

    static func result(_ issue: JSONValue, _ input: ActionInput) -> JSONValue {
        .compact([
            "id": issue["id"] ?? issue["key"], "key": issue["key"], "url": url(of: issue.text("key"), input.config),
        ])
    }

    /// The marker in a label, if it is one of ours.
    static func marker(inLabel label: String) -> String? {
        let rest = String(label.dropFirst(labelPrefix.count))
        return label.lowercased().hasPrefix(labelPrefix) && rest.isHexadecimal(digits: 32) ? rest : nil
    }

    private static func create(_ input: ActionInput, summary: String, description: RichText?, type: String) throws
        -> Step
    {
        let project = try input.required("project", orSetting: true)
        guard project.isWord(allowing: "_") else { throw Refusal("parameters.project must be a key such as SEC") }
        let fields = try fields(input, summary: summary, description: description).merging([
            "project": ["key": project.json], "issuetype": ["name": (input.text("issue_type") ?? type).json],
            "labels": .array(try labels(input) + [(labelPrefix + input.marker).json]),
        ])
        return .write(request(.post, "/issue", ["fields": fields])) { .done(result($0.json, input)) }
    }

    private static func fields(_ input: ActionInput, summary: String?, description: RichText?) throws -> JSONValue {
        let extra = input["fields"] ?? [:]
        // Setting the labels would remove or forge a marker.
        guard extra["labels"] == nil else { throw Refusal("use parameters.labels instead of parameters.fields.labels") }
        return extra.merging(
            .compact([
                "summary": summary?.line(limitedTo: 255).json, "description": description?.jiraDocument(),
                "priority": input.text("priority").map { ["name": $0.json] },
            ]))
    }

    /// A label cannot contain white space.
    private static func labels(_ input: ActionInput) throws -> [JSONValue] {
        let labels = input.texts("labels").map { $0.line(limitedTo: 255).replacing(" ", with: "-") }
        guard labels.allSatisfy({ marker(inLabel: $0) == nil }) else {
            throw Refusal("parameters.labels may not contain the marker of a delivery")
        }
        return labels.filter { !$0.isEmpty }.map(\.json)
    }

    /// The search index lags, so it never proves absence.
    private static func lookup(_ input: ActionInput) -> Recovery {
        .verifiable(
            search(input) { issues in
                issues?.first.map { .done(result($0, input)) }
                    ?? .inconclusive(
                        "Jira's search finds no issue with the label \(labelPrefix)\(input.marker)", lags: true)
            })
    }

    /// Searches all projects, because an issue may have been moved. The oldest comes first: a clone keeps the label.
    private static func search(
        _ input: ActionInput, token: String? = nil, page: Int = 1, then: @escaping @Sendable ([JSONValue]?) -> Step
    ) -> Step {
        let label = (labelPrefix + input.marker).filter { $0 != "\"" && $0 != "\\" }
        let query = JSONValue.compact([
            "jql": "labels = \"\(label)\" ORDER BY created ASC", "fields": ["labels"], "maxResults": 1,
            "nextPageToken": token?.json,
        ])
        return .read(request(.post, "/search/jql", query)) { response in
            let issues = response.json["issues"]?.arrayValue
            guard issues == [], let next = response.json.text("nextPageToken") else { return then(issues) }
            return page < Stage.maximumPages ? search(input, token: next, page: page + 1, then: then) : then(nil)
        }
    }
}
