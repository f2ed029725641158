import AnalysisKit

extension AgentResult {
    /// The result with every text as `redact` gives it. Names, ids and numbers stay.
    func redacted(by redact: (String) -> String) -> AgentResult {
        var result = self
        result.output = redact(output)
        result.workSections = workSections.map(redact)
        result.summary = redact(summary)
        result.recommendations = recommendations.map(redact)
        result.notes = notes.map(redact)
        result.modelError = modelError.map(redact)
        result.coverage = coverage?.mappingTexts(redact)
        result.findings = findings.mappingTexts(redact)
        for place in artifacts.indices where !artifacts[place].isPatch {
            result.artifacts[place].content = redact(artifacts[place].content)
        }
        for place in result.tools.indices { result.tools[place].error = tools[place].error.map(redact) }
        for place in result.attempts.indices { result.attempts[place].error = attempts[place].error.map(redact) }
        return result
    }
}

extension [Finding] {
    /// The findings with every text transformed. A text that repeats is transformed once.
    func mappingTexts(_ transform: (String) -> String) -> [Finding] {
        guard !isEmpty else { return [] }
        var known = [String: String](minimumCapacity: Swift.min(4 * count, 12))
        func shared(_ text: String) -> String {
            if let transformed = known[text] { return transformed }
            let transformed = transform(text)
            known[text] = transformed
            return transformed
        }
        return map { original in
            var finding = original
            finding.title = shared(original.title)
            finding.description = shared(original.description)
            finding.location.path = shared(original.location.path)
            finding.location.pointer = original.location.pointer.map(transform)
            finding.evidence = transform(original.evidence)
            finding.remediation = shared(original.remediation)
            finding.doubt = original.doubt.map(transform)
            return finding
        }
    }
}
