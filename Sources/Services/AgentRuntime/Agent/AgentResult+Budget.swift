import AnalysisKit

extension AgentResult {
    /// This result within its limits: texts lose their control characters and are cut at a line, the worst findings
    /// stay, the others are counted. The report gets its `ReportFrame`.
    ///
    /// The findings share what the texts leave of `Limits.resultBytes`. The encoded result is never larger than that.
    /// - Parameter spareBytes: by how much a patch may raise that limit.
    func fitted(to limits: Limits, spareBytes: Int = 0) -> AgentResult {
        var limits = limits
        if let patch = artifacts.first(where: \.isPatch), let size = try? AgentJSON.encode(patch).count {
            limits.resultBytes += min(size, spareBytes)
            limits.artifactBytes = max(size, limits.artifactBytes + min(size, spareBytes))
            limits.reportBytes = min(limits.reportBytes, (limits.resultBytes - size) / 2)
        }
        var result = printable
        result.summary = result.summary.shortened(toBytes: limits.summaryBytes)
        result.recommendations = result.recommendations.prefix(limits.recommendations)
            .map { $0.shortened(toBytes: limits.recommendationBytes) }
        result.notes = result.notes.prefix(limits.notes).map { $0.shortened(toBytes: limits.evidenceTextBytes) }
        result.tools = result.tools.map { tool in
            var shorter = tool
            shorter.error = tool.error?.shortened(toBytes: limits.evidenceTextBytes)
            return shorter
        }
        result.attempts = result.attempts.suffix(32).map { attempt in
            var shorter = attempt
            shorter.error = attempt.error?.shortened(toBytes: limits.evidenceTextBytes)
            return shorter
        }

        let tooLarge = result.keepArtifacts(within: limits.artifactBytes)
        let frame = ReportFrame(
            flags: result.safety.flags, artifacts: result.artifacts, tooLarge: tooLarge, sections: workSections)
        result.workSections = []
        result.output = frame.around(result.output, limitBytes: limits.reportBytes)
        result.coverage = result.coverage?.shortened

        let all = result.findings
        // No finding takes less than 100 bytes, so a long list need not be encoded to know that it does not fit.
        guard all.count > limits.resultBytes / 100 || result.encodedBytes > limits.resultBytes else { return result }
        result.allFindings = all
        result.findings = []
        // A long model loop leaves many calls, which the journal has too.
        while result.encodedBytes > limits.resultBytes, result.artifacts.contains(where: \.isPatch), !result.tools.isEmpty {
            result.tools.removeLast((result.tools.count + 1) / 2)
            result.attempts.removeFirst(result.attempts.count / 2)
            result.recommendations.removeLast(result.recommendations.count / 2)
        }
        // The counter of omitted findings may gain digits.
        var room = limits.resultBytes - result.encodedBytes - 16
        var kept = 0
        for finding in all {
            let bytes = (try? AgentJSON.encode(finding).count).map { $0 + 1 } ?? limits.resultBytes
            guard bytes <= room else { break }
            room -= bytes
            kept += 1
        }
        result.findings = Array(all.prefix(kept))
        result.omittedFindings += all.count - kept
        // Texts full of characters that JSON escapes can be several times as long when encoded.
        while result.encodedBytes > limits.resultBytes, !result.output.isEmpty {
            result.output = result.output.shortened(toBytes: result.output.utf8.count / 2, atLine: true)
        }
        return result
    }

    /// Without control characters: what was read may hold some, and JSON readers, databases and terminals stumble
    /// over them.
    private var printable: AgentResult {
        var result = self
        result.output = output.printable
        result.summary = summary.printable
        result.recommendations = recommendations.map(\.printable)
        result.notes = notes.map(\.printable)
        result.findings = findings.mappingTexts(\.printable)
        for place in artifacts.indices where !artifacts[place].isPatch {
            result.artifacts[place].content = artifacts[place].content.printable
        }
        for place in tools.indices { result.tools[place].error = tools[place].error?.printable }
        for place in attempts.indices { result.attempts[place].error = attempts[place].error?.printable }
        return result
    }

    /// Half a document is none.
    /// - Returns: the names of those that are left out.
    private mutating func keepArtifacts(within bytes: Int) -> [String] {
        var room = bytes
        var omitted: [String] = []
        artifacts = artifacts.filter { artifact in
            let size = (try? AgentJSON.encode(artifact).count) ?? .max
            guard size <= room else {
                omitted.append(artifact.name)
                return false
            }
            room -= size
            return true
        }
        return omitted
    }

    /// The size of the JSON form.
    var encodedBytes: Int { json.count }
}
