import AnalysisKit
import Patches

/// What a model has produced with its file tools. A later attempt rebuilds it from the checkpoints of the calls.
struct FileWork: Sendable {
    /// The effect of one call. Its JSON is a stored format.
    enum Change: Sendable, Codable {
        /// The whole patch of a file, against the input.
        case file(path: String, patch: String)
        case refusedWrite(path: String, reason: String)
        case finding(ReportedFinding)
        case doubt(id: String, reason: String)
        case citation(path: String, quote: String)
        case tests(TestRun)
    }

    /// The overlay. The input itself is never changed.
    private(set) var patch = Patch()
    /// The reasons by path, for files whose last write was refused.
    private(set) var refusedWrites: [String: String] = [:]
    private(set) var findings: [ReportedFinding] = []
    /// The reasons by finding ID.
    private(set) var doubts: [String: String] = [:]
    private(set) var citations: [(path: String, quote: String)] = []
    /// The runs since the last write, by command.
    private(set) var testRuns: [String: TestRun] = [:]

    mutating func apply(_ change: Change) throws(AgentError) {
        switch change {
        case .file(let path, let text):
            guard let parsed = try? Patch(parsing: text) else {
                throw .unavailable(reason: "the stored patch of \(path) cannot be read", mayPass: false)
            }
            patch[path] = parsed[path]
            refusedWrites[path] = nil
            testRuns = [:]
        case .refusedWrite(let path, let reason): refusedWrites[path] = reason
        case .finding(let finding): if !findings.contains(finding) { findings.append(finding) }
        case .doubt(let id, let reason): doubts[id] = reason
        case .citation(let path, let quote): citations.append((path, quote))
        case .tests(let run): testRuns[run.command] = run
        }
    }

    /// Whether every mark such as `[Q2]` in the text stands for a checked quote.
    func hasAllCitations(in text: String) -> Bool {
        text.split(separator: "[Q", omittingEmptySubsequences: false).dropFirst().allSatisfy { rest in
            Int(rest.prefix(while: \.isNumber)).map { citations.indices.contains($0 - 1) } ?? true
        }
    }
}
