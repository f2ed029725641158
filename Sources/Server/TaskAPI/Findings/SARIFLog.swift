import ClusterState
import Egress
import JSON
import Orchestration
import Storage
import TextEncoding

/// Writes a SARIF 2.1.0 log piece by piece. The results come first, because the rules are known only after them.
struct SARIFLog {
    private static let pieceBytes: Int = 256 << 10
    /// GitHub takes 1,024 characters in the description of a rule.
    private static let descriptionBytes = 1_000
    /// GitHub derives its severity from this score.
    private static let securityScores: [String: String] = [
        "critical": "9.5", "high": "8.0", "medium": "5.5", "low": "2.0", "info": "0.0",
    ]

    private var pending = Array(
        #"{"$schema":"https://json.schemastore.org/sarif-2.1.0.json","version":"2.1.0","runs":[{"results":["#.utf8)
    private var rules: [JSONValue] = []
    private var ruleIndexes: [String: Int] = [:]

    mutating func add(_ finding: JSONNode) {
        func text(_ name: String) -> String { finding[name]?.stringValue ?? "" }
        if !rules.isEmpty { pending.append(UInt8(ascii: ",")) }
        let (rule, severity) = (text("rule"), text("severity"))
        if ruleIndexes[rule] == nil {
            ruleIndexes[rule] = rules.count
            var properties: [String: JSONValue] = [:]
            if let cwe = finding["cwe"]?.stringValue {
                properties["tags"] = ["security", .string("external/cwe/\(cwe.lowercased())")]
                properties["security-severity"] = Self.securityScores[severity].map(JSONValue.string)
            }
            // GitHub requires all three texts. A finding's title is not used, because it describes only one result.
            let description = (text("description").isEmpty ? rule : text("description"))
                .cut(toBytes: Self.descriptionBytes)
            let firstSentence = description.firstRange(of: ". ").map { String(description[...$0.lowerBound]) }
            rules.append([
                "id": .string(rule), "shortDescription": Self.message(firstSentence ?? description),
                "fullDescription": Self.message(description),
                "help": Self.message(text("remediation").isEmpty ? description : text("remediation")),
                "properties": JSONValue(members: properties),
            ])
        }
        let levels = ["critical": "error", "high": "error", "medium": "warning"]
        let result: JSONValue = [
            "ruleId": .string(rule), "ruleIndex": .integer(Int64(ruleIndexes[rule] ?? 0)),
            "level": .string(levels[severity] ?? "note"), "message": Self.message(text("title")),
            "locations": [Self.location(finding["location"])],
            "partialFingerprints": ["amas/v1": .string(text("fingerprint").isEmpty ? text("id") : text("fingerprint"))],
            "properties": JSONValue(
                members: Dictionary(
                    uniqueKeysWithValues: ["severity", "certainty", "role", "evidence", "remediation"].map {
                        ($0, .string(text($0)))
                    })),
        ]
        pending += result.written()
    }

    /// Nil until there is enough to send.
    mutating func takePiece() -> [UInt8]? {
        guard pending.count >= Self.pieceBytes else { return nil }
        defer { pending = [] }
        return pending
    }

    func finish(_ task: StoredTask, _ findings: TaskFindings, omitted: Int, version: String) -> [UInt8] {
        var warnings =
            findings.gaps + (findings.isComplete ? [] : ["The full list of findings is not available."])
            + [task.failure?.message].compactMap(\.self)
        if omitted > 0 { warnings.append("Results of the lowest severity left out by max_results: \(omitted).") }
        let rest: JSONValue = [
            "tool": ["driver": ["name": "AMAS", "version": .string(version), "rules": .array(rules)]],
            "invocations": [
                [
                    "executionSuccessful": .bool(task.status == .completed),
                    "toolExecutionNotifications": .array(
                        warnings.map { ["level": "warning", "message": Self.message($0)] }
                            + findings.notes.map { ["level": "note", "message": Self.message($0)] }),
                ]
            ],
            "properties": ["task_id": .string(task.key.id), "task_type": .string(task.taskType)],
        ]
        return pending + Array("],".utf8) + rest.written().dropFirst() + Array("]}\n".utf8)
    }

    /// Braces start placeholders in a SARIF message.
    private static func message(_ text: String) -> JSONValue {
        ["text": .string(text.replacing("{", with: "{{").replacing("}", with: "}}"))]
    }

    private static func location(_ location: JSONNode?) -> JSONValue {
        let path = location?["path"]?.stringValue ?? ""
        // GitHub rejects a log with any scheme but `file`, so a URL becomes the relative path HOST/PATH.
        let url = try? EgressURL(path)
        let file = url.map { url in "\(url.endpoint.host)\(url.pathAndQuery.prefix { $0 != "?" })" } ?? path
        let uri =
            file.split(separator: "/", omittingEmptySubsequences: url != nil).map { PercentEncoding.encode(String($0)) }
            .joined(separator: "/")
        var members: [String: JSONValue] = [
            "physicalLocation": [
                "artifactLocation": ["uri": .string(uri.hasPrefix("/") ? "file://\(uri)" : uri)],
                "region": ["startLine": .integer(max(1, location?["line"]?.integerValue ?? 1))],
            ]
        ]
        if let url { members["message"] = message(url.text) }
        if let pointer = location?["pointer"]?.stringValue, !pointer.isEmpty {
            members["logicalLocations"] = [["fullyQualifiedName": .string(pointer)]]
        }
        return JSONValue(members: members)
    }
}
