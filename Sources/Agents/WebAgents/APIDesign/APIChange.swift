import AgentRuntime
import AnalysisKit
import JSON

/// The kinds of difference between two versions of an API.
enum APIChange: String, CaseIterable, Sendable {
    // Requests or programs that worked stop to work.
    case operationRemoved = "operation-removed"
    case parameterRemoved = "parameter-removed"
    case inputRequired = "input-required"
    case requestNarrowed = "request-narrowed"
    case responseRemoved = "response-removed"
    case propertyRemoved = "property-removed"
    case propertyOptional = "property-optional"
    case responseChanged = "response-changed"
    case mediaTypeRemoved = "media-type-removed"
    case securityTightened = "security-tightened"
    // The others go on as before.
    case operationAdded = "operation-added"
    case inputAdded = "input-added"
    case inputIgnored = "input-ignored"
    case requestWidened = "request-widened"
    case responseAdded = "response-added"
    case responseNarrowed = "response-narrowed"
    case errorRemoved = "error-removed"
    case deprecated
    case operationRenamed = "operation-id"

    var isBreaking: Bool {
        switch self {
        case .operationRemoved, .parameterRemoved, .inputRequired, .requestNarrowed, .responseRemoved, .propertyRemoved,
            .propertyOptional, .responseChanged, .mediaTypeRemoved, .securityTightened:
            true
        case .operationAdded, .inputAdded, .inputIgnored, .requestWidened, .responseAdded, .responseNarrowed,
            .errorRemoved,
            .deprecated, .operationRenamed:
            false
        }
    }

    var title: String {
        switch self {
        case .operationRemoved: "An operation is gone"
        case .parameterRemoved: "A parameter is gone"
        case .inputRequired: "More input is required"
        case .requestNarrowed: "Requests are more restricted"
        case .responseRemoved: "A successful response was removed"
        case .propertyRemoved: "A response field was removed"
        case .propertyOptional: "A response field is now optional"
        case .responseChanged: "Responses may contain new values"
        case .mediaTypeRemoved: "A media type is no longer supported"
        case .securityTightened: "Security requirements are stricter"
        case .operationAdded: "A new operation"
        case .inputAdded: "New input that may be left out"
        case .inputIgnored: "Input that is no longer read"
        case .requestWidened: "Requests are less restricted"
        case .responseAdded: "Responses contain more than before"
        case .responseNarrowed: "Responses are more restricted"
        case .errorRemoved: "An error is no longer described"
        case .deprecated: "Marked as deprecated"
        case .operationRenamed: "An operation has another id"
        }
    }

    var severity: Severity {
        switch self {
        case .operationRemoved, .inputRequired, .requestNarrowed, .responseRemoved, .propertyRemoved, .responseChanged,
            .mediaTypeRemoved, .securityTightened:
            .high
        case .parameterRemoved, .propertyOptional: .medium
        case .inputIgnored, .operationRenamed: .low
        case .operationAdded, .inputAdded, .requestWidened, .responseAdded, .responseNarrowed, .errorRemoved,
            .deprecated:
            .info
        }
    }

    var rule: Rule {
        Rule(
            id: isBreaking ? "api.breaking.\(rawValue)" : "api.compatible.\(rawValue)", severity: severity,
            certainty: .measured, title: title,
            description: isBreaking
                ? "Breaks clients that were written for the baseline."
                : "Clients that were written for the baseline go on working.",
            remediation: isBreaking
                ? "Keep what clients rely on beside the new form until they have moved, or publish a new major version."
                : "")
    }
}

/// Compares an OpenAPI document with an older one.
struct ChangesTool: Tool {
    let name: ToolName = "changes"
    let summary = "Lists what has changed since an older OpenAPI document, and whether it breaks clients."

    var inputSchema: JSONValue {
        APIDocumentOrigin.schema(and: [
            "baseline": ["type": "string", "description": "the older document: a path in the workspace or a URL"]
        ])
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let limits = context.limits
        guard let baseline = arguments["baseline"]?.stringValue,
            let origin = try APIDocumentOrigin(arguments, limits: limits)
        else { return .nothing(name) }
        let old = try await context.apiDocument(APIDocumentOrigin(baseline, for: "parameters.baseline", limits: limits))
        let new = try await context.apiDocument(origin)
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            var comparison = APIComparison(from: old, to: new, limits: limits, interrupt: interrupt)
            try comparison.run()
            return evidence(comparison, limits: limits)
        }
    }

    private func evidence(_ comparison: APIComparison, limits: Limits) -> Evidence {
        var evidence = comparison.new.evidence(name)
        evidence.setFindings(comparison.findings, limit: limits.findingsPerTool)
        let breaking = comparison.changes.count { $0.kind.isBreaking }
        let others = comparison.changes.count - breaking
        evidence.metrics = [
            Metric("breaking_changes", "breaking changes", Double(breaking)),
            Metric("compatible_changes", "compatible changes", Double(others)),
        ]
        let known = comparison.old.name
        if comparison.changes.isEmpty {
            evidence.headline = "nothing has changed for clients since \(known)"
        } else {
            evidence.headline =
                "\(Grouped.many(breaking, "breaking change")) and \(Grouped.many(others, "compatible one")) "
                + "since \(known)"
            evidence.tables = [
                EvidenceTable(
                    title: "Changes since \(known)",
                    columns: [.init("Breaks clients"), .init("Change"), .init("Where")],
                    rows: comparison.changes.sorted { $0.kind.isBreaking && !$1.kind.isBreaking }.map {
                        [$0.kind.isBreaking ? "yes" : "no", $0.kind.title, SecretScanner.masked($0.evidence)]
                    }, limit: limits.tableRows)
            ]
        }
        if comparison.isIncomplete { evidence.notes = ["The documents are too large to compare completely."] }
        return evidence
    }
}
