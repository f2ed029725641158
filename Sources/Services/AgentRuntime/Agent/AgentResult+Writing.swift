public import AnalysisKit
public import JSON

extension AgentResult {
    /// Equal results give equal bytes. Each task's is written and kept, so not by way of `Encodable`.
    public var json: [UInt8] {
        JSONWriter.document(capacity: 2_048 + output.utf8.count) { json in json.object(write) }
    }

    private func write(_ json: inout JSONWriter) {
        json.name("artifacts")
        json.array(of: artifacts) { $1.write(to: &$0) }
        json.name("attempts")
        json.array(of: attempts) { $1.write(to: &$0) }
        json.field("baseline_findings", baselineFindings)
        json.field("confidence", number: confidence)
        json.field("cost_usd", number: Double(costMicroUSD) / 1_000_000)
        if let coverage { json.field("coverage", object: coverage.write) }
        if let data { json.field("data", raw: data) }
        if let dataFile {
            json.field(
                "data_file",
                object: { json in
                    json.field("bytes", dataFile.bytes)
                    json.field("id", dataFile.id)
                    json.field("sha256", dataFile.sha256)
                })
        }
        json.field("duration_seconds", number: durationSeconds)
        json.field(
            "finding_counts",
            object: { json in
                for severity in Severity.allCases {
                    guard let count = findingCounts[severity] else { continue }
                    json.name(severity.rawValue)
                    json.integer(count)
                }
            })
        json.name("findings")
        json.array(of: findings) { $1.write(to: &$0) }
        if let storedList {
            json.field(
                "findings_list",
                object: { json in
                    json.field("count", storedList.count)
                    json.field("id", storedList.id)
                })
        }
        json.field("model", model)
        json.field("model_error", ifAny: modelError)
        json.field("notes", strings: notes)
        json.field("omitted_findings", omittedFindings)
        json.field("output", output)
        json.field("provider", provider)
        json.field("quality_score", number: qualityScore)
        json.field("recommendations", strings: recommendations)
        json.field("safety", object: { $0.field("flags", strings: safety.flags) })
        json.field("success", success)
        json.field("summary", summary)
        json.field("suppressed_findings", suppressedFindings)
        json.field("tokens", object: tokens.write)
        json.name("tools")
        json.array(of: tools) { $1.write(to: &$0) }
    }
}

extension JSONWriter {
    fileprivate mutating func field(_ name: StaticString, number: Double) {
        self.name(name)
        self.number(number)
    }

    /// Without its name where there is nothing to say.
    fileprivate mutating func field(_ name: StaticString, ifAny text: String?) {
        if let text { field(name, text) }
    }
}

extension Artifact {
    fileprivate func write(to json: inout JSONWriter) {
        json.object { json in
            json.field("content", content)
            json.field("media_type", mediaType)
            json.field("name", name)
        }
    }
}

extension ProviderAttempt {
    fileprivate func write(to json: inout JSONWriter) {
        json.object { json in
            if let costUSD { json.field("cost_usd", number: costUSD) }
            json.field("elapsed_ms", elapsedMilliseconds)
            json.field("error", ifAny: error)
            json.field("outcome", outcome)
            json.field("provider", provider)
            if let tokens { json.field("tokens", object: tokens.write) }
        }
    }
}

extension Finding {
    /// Writes the finding as it appears in a result.
    public func write(to json: inout JSONWriter) {
        json.object { json in
            json.field("certainty", certainty.rawValue)
            json.field("cwe", ifAny: cwe)
            json.field("description", description)
            json.field("doubt", ifAny: doubt)
            json.field("evidence", evidence)
            json.field("fingerprint", fingerprint)
            json.field("id", id)
            json.field(
                "location",
                object: { json in
                    json.field("line", location.line)
                    json.field("path", location.path)
                    json.field("pointer", ifAny: location.pointer)
                })
            json.field("remediation", remediation)
            json.field("role", role.rawValue)
            json.field("rule", rule)
            json.field("severity", severity.rawValue)
            json.field("title", title)
        }
    }
}

extension TokenCount {
    fileprivate func write(_ json: inout JSONWriter) {
        json.field("input", input)
        json.field("output", output)
    }
}

extension ToolRun {
    fileprivate func write(to json: inout JSONWriter) {
        json.object { json in
            json.field("duration_seconds", number: durationSeconds)
            json.field("error", ifAny: error)
            json.field("name", name.rawValue)
            json.field("ok", ok)
            if let isTemporary { json.field("temporary", isTemporary) }
        }
    }
}
