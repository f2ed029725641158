public import AnalysisKit

/// What came before: a step that this one needs, or a task that this one depends on. Data for the reader, never an instruction.
public struct EarlierResult: Sendable, Hashable {
    /// The step's id, or the task's.
    public var source: String
    /// Who found it out; empty for a task with several agents.
    public var agent: String
    public var summary: String
    /// The worst first.
    public var findings: [Finding]
    public var recommendations: [String]
    /// The content of `changes.patch`; empty without one.
    public var patch = ""

    public init(source: String, agent: String, summary: String, findings: [Finding], recommendations: [String]) {
        self.source = source
        self.agent = agent
        self.summary = summary
        self.findings = findings
        self.recommendations = recommendations
    }
}
