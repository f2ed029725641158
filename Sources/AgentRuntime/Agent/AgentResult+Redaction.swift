import AnalysisKit

extension AgentResult {
    /// The result with every text as `redact` gives it. Names, ids and numbers stay.
    func redacted(by redact: (String) -> String) -> AgentResult {
        var result = self
        result.output = redact(output)
        result.summary = redact(summary)
        result.recommendations = recommendations.map(redact)
        result.notes = notes.map(redact)
        result.modelError = modelError.map(redact)
        for place in result.findings.indices {
            result.findings[place].title = redact(findings[place].title)
            result.findings[place].description = redact(findings[place].description)
            result.findings[place].location.path = redact(findings[place].location.path)
            result.findings[place].location.pointer = findings[place].location.pointer.map(redact)
            result.findings[place].evidence = redact(findings[place].evidence)
            result.findings[place].remediation = redact(findings[place].remediation)
        }
        for place in result.artifacts.indices { result.artifacts[place].content = redact(artifacts[place].content) }
        for place in result.tools.indices { result.tools[place].error = tools[place].error.map(redact) }
        for place in result.attempts.indices { result.attempts[place].error = attempts[place].error.map(redact) }
        return result
    }
}
