public import AnalysisKit
public import JSON

extension AgentResult {
    enum CodingKeys: String, CodingKey {
        case success, output, summary, findings, recommendations, notes, artifacts, confidence, provider, model, tokens
        case tools, attempts, safety, coverage
        case suppressedFindings = "suppressed_findings"
        case baselineFindings = "baseline_findings"
        case omittedFindings = "omitted_findings"
        case findingCounts = "finding_counts"
        case qualityScore = "quality_score"
        case durationSeconds = "duration_seconds"
        case costUSD = "cost_usd"
        case modelError = "model_error"
        case storedList = "findings_list"
    }

    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        success = try container.decode(Bool.self, forKey: .success)
        output = try container.decode(String.self, forKey: .output)
        summary = try container.decode(String.self, forKey: .summary)
        findings = try container.decode([Finding].self, forKey: .findings)
        omittedFindings = try container.decode(Int.self, forKey: .omittedFindings)
        findingCounts = try container.decode([Severity: Int].self, forKey: .findingCounts)
        recommendations = try container.decode([String].self, forKey: .recommendations)
        // Results that were stored before there were any have none.
        notes = try container.decodeIfPresent([String].self, forKey: .notes) ?? []
        artifacts = try container.decodeIfPresent([Artifact].self, forKey: .artifacts) ?? []
        qualityScore = try container.decode(Double.self, forKey: .qualityScore)
        confidence = try container.decode(Double.self, forKey: .confidence)
        durationSeconds = try container.decode(Double.self, forKey: .durationSeconds)
        provider = try container.decode(String.self, forKey: .provider)
        model = try container.decode(String.self, forKey: .model)
        tokens = try container.decode(TokenCount.self, forKey: .tokens)
        let dollars = try container.decode(Double.self, forKey: .costUSD)
        guard let micro = Int64(exactly: (dollars * 1_000_000).rounded()) else {
            throw DecodingError.dataCorruptedError(
                forKey: .costUSD, in: container, debugDescription: "cost_usd is out of range")
        }
        costMicroUSD = micro
        tools = try container.decode([ToolRun].self, forKey: .tools)
        attempts = try container.decode([ProviderAttempt].self, forKey: .attempts)
        safety = try container.decode(SafetyReport.self, forKey: .safety)
        modelError = try container.decodeIfPresent(String.self, forKey: .modelError)
        storedList = try container.decodeIfPresent(StoredList.self, forKey: .storedList)
        coverage = try container.decodeIfPresent(ResultCoverage.self, forKey: .coverage)
        suppressedFindings = try container.decodeIfPresent(Int.self, forKey: .suppressedFindings) ?? 0
        baselineFindings = try container.decodeIfPresent(Int.self, forKey: .baselineFindings) ?? 0
    }

    /// The JSON schema of a result.
    public static let schema: JSONValue = [
        "type": "object",
        "required": [
            "success", "output", "summary", "findings", "omitted_findings", "finding_counts", "recommendations",
            "quality_score", "confidence", "duration_seconds", "provider", "model", "tokens", "cost_usd", "tools",
            "attempts", "safety",
        ],
        "properties": [
            "success": ["type": "boolean"],
            "output": ["type": "string"],
            "summary": ["type": "string"],
            "data": ["description": "The JSON value that a worker returned."],
            "data_file": [
                "type": "object", "required": ["id", "bytes", "sha256"],
                "description": "Present if the value is too large for `data`. GET /api/v1/tasks/{task_id}/data returns it.",
            ],
            "findings": ["type": "array", "items": Finding.schema],
            "findings_list": [
                "type": "object", "required": ["id", "count"],
                "description": "Present if the omitted findings were stored for GET /api/v1/tasks/{task_id}/findings.",
            ],
            "omitted_findings": ["type": "integer", "minimum": 0],
            "suppressed_findings": ["type": "integer", "minimum": 0],
            "baseline_findings": ["type": "integer", "minimum": 0],
            "coverage": ResultCoverage.schema,
            "finding_counts": ["type": "object", "additionalProperties": ["type": "integer"]],
            "recommendations": ["type": "array", "items": ["type": "string"]],
            "notes": ["type": "array", "items": ["type": "string"]],
            "artifacts": ["type": "array", "items": Artifact.schema],
            "quality_score": ["type": "number", "minimum": 0, "maximum": 1],
            "confidence": ["type": "number", "minimum": 0, "maximum": 1],
            "duration_seconds": ["type": "number", "minimum": 0],
            "provider": ["type": "string"],
            "model": ["type": "string"],
            "model_error": ["type": "string", "description": "Why the configured models did not contribute."],
            "tokens": ["type": "object", "required": ["input", "output"]],
            "cost_usd": ["type": "number", "minimum": 0],
            "tools": ["type": "array", "items": ["type": "object", "required": ["name", "ok", "duration_seconds"]]],
            "attempts": [
                "type": "array", "items": ["type": "object", "required": ["provider", "outcome", "elapsed_ms"]],
            ],
            "safety": ["type": "object", "required": ["flags"]],
        ],
    ]
}

extension Finding {
    private static let text: JSONValue = ["type": "string"]

    /// The JSON schema of a finding.
    public static let schema: JSONValue = [
        "type": "object",
        "required": [
            "id", "rule", "severity", "certainty", "title", "description", "location", "evidence", "remediation",
        ],
        "properties": [
            "severity": ["type": "string", "enum": .array(Severity.allCases.map { .string($0.rawValue) })],
            "certainty": ["type": "string", "enum": .array(Certainty.allCases.map { .string($0.rawValue) })],
            "location": [
                "type": "object", "required": ["path", "line"],
                "properties": ["path": text, "line": ["type": "integer"], "pointer": text],
            ],
            "id": text, "rule": text, "title": text, "description": text, "evidence": text, "remediation": text,
            "cwe": text, "fingerprint": text,
            "doubt": ["type": "string", "description": "Why the model thinks that the finding is wrong."],
            "role": ["type": "string", "enum": .array(FileRole.allCases.map { .string($0.rawValue) })],
        ],
    ]
}
