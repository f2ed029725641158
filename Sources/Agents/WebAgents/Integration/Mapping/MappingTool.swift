import AgentRuntime
import AnalysisKit
import FoundationEssentials
import Integrations
import JSON

/// Translates an object of one platform into the request that makes it on another.
struct MappingTool: Tool {
    let name: ToolName = "mapping"
    let summary =
        "Translates an issue, message, page, lead or workflow run of one platform into a request to another, "
        + "and lists the fields that are lost."
    let inputSchema: JSONValue = [
        "type": "object", "required": ["from", "to"],
        "properties": [
            "from": IntegrationPlatform.schema, "to": IntegrationPlatform.schema,
            "object": ["type": "string", "description": "the JSON that the platform returns or sends"],
            "target": ["type": "string", "description": "a file in the workspace that holds it, instead"],
            "destination": [
                "type": "string", "description": "owner/repository, channel, page, project key, or path of the webhook",
            ],
        ],
    ]

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let from = try IntegrationPlatform.named("from", in: arguments)
        let to = try IntegrationPlatform.named("to", in: arguments)
        let isAsked = from != nil || to != nil || arguments["object"] != nil
        guard isAsked else { return .nothingToDo(name) }
        guard let from, let to else {
            let missing = from == nil ? "from" : "to"
            throw AgentError.invalidInput([
                FieldError(field: "parameters.\(missing)", message: "is required: a platform, to translate an object")
            ])
        }
        let (workspace, limits) = (context.workspace, context.limits)
        let destination = arguments["destination"]?.stringValue
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) -> Evidence in
            var (name, bytes) = ("object", Array((arguments["object"]?.stringValue ?? "").utf8))
            if let path = arguments["target"]?.stringValue {
                name = path
                bytes = try workspace.read(path, limit: limits.codeBytes)
            }
            let object = try PlatformObject(bytes, of: from, named: name, limits: limits)
            return try translate(object, to: to, destination, named: name, limits, interrupt)
        }
    }

    /// Shortens the text until the request fits into a result.
    private func translate(
        _ object: PlatformObject, to target: IntegrationPlatform, _ destination: String?, named name: String,
        _ limits: Limits, _ interrupt: Interrupt
    ) throws(AgentError) -> Evidence {
        var object = object
        var isWhole = true
        while true {
            try interrupt.check()
            var draft = RequestDraft(object, to: target, destination: destination)
            let request = draft.request()
            let artifact = Artifact(
                "\(target.rawValue)-\(request.kind).json", mediaType: "application/json",
                content: Self.text(request.body))
            let size = (try? AgentJSON.encode(artifact).count) ?? .max
            if size > limits.artifactBytes, object.shorten() {
                isWhole = false
                continue
            }
            if !isWhole { draft.cut("the text: a result takes \(Grouped.count(limits.artifactBytes)) bytes") }
            return evidence(draft, request, artifact, named: name, limits)
        }
    }

    /// For people; sorted, so that equal objects give equal texts.
    private static func text(_ value: JSONValue) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return (try? encoder.encode(value)).map { String(decoding: $0, as: UTF8.self) + "\n" } ?? ""
    }

    private func evidence(
        _ draft: RequestDraft, _ request: MappedRequest, _ artifact: Artifact, named name: String, _ limits: Limits
    ) -> Evidence {
        let (object, target) = (draft.object, draft.target)
        let unread = object.unread.content
        let all = object.fields.count + unread.count
        let lost = draft.lost.count + unread.count
        func finding(_ rule: Rule, _ evidence: String, _ line: Int) -> Finding {
            var finding = WebTool.finding(rule, at: name, evidence: SecretScanner.masked(evidence), limits: limits)
            finding.location.line = line
            return finding
        }
        var findings = draft.problems.map { finding($0.rule, $0.evidence, $0.line) }
        for index in draft.lost {
            let field = object.fields[index]
            var rule = MappingRules.lost
            // Nobody misses it there.
            if field.meaning.isBookkeeping { rule.severity = .info }
            findings.append(finding(rule, "\(field.name): \(field.shown)", field.line))
        }
        if let first = unread.first { findings.append(finding(MappingRules.lost, UnreadFields.list(unread), first.line)) }
        var evidence = Evidence(tool: self.name, headline: "", coverage: Coverage(examined: all, seen: all))
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.artifacts = [artifact]
        evidence.notes = object.unread.notes
        if object.furtherItems > 0 {
            evidence.uncheckedParts = [
                "\(Grouped.many(object.furtherItems, "further object")) in the list (only the first is translated)"
            ]
        }
        evidence.metrics = [
            Metric("mapped_fields", "mapped fields", Double(all - lost)),
            Metric("lost_fields", "unmapped fields", Double(lost)),
        ]
        let article = "aeiou".contains(object.kind.prefix(1)) ? "an" : "a"
        evidence.headline =
            "\(artifact.name) for POST \(request.path), from \(article) \(object.kind) of \(object.platform.title): "
            + "\(Grouped.many(lost, "field")) of \(all) without a place"
        evidence.tables = [
            EvidenceTable(
                title: "From \(object.platform.title) to \(target.title)",
                columns: [.init("Field"), .init("Value"), .init("Goes to")],
                rows: object.fields.enumerated().map { index, field in
                    [
                        field.name, SecretScanner.masked(field.shown).shortened(toBytes: 60),
                        draft.places[index] ?? "no place",
                    ]
                }, limit: limits.tableRows)
        ]
        return evidence
    }
}
