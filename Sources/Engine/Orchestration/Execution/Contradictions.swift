import AnalysisKit

/// Where agents that looked at the same thing judge it differently.
///
/// Two findings are about the same thing if they have the same place, and the same weakness (CWE) or rule. They contradict each
/// other from two severities apart: `high` and `medium` are a matter of taste, `high` and `low` are not.
struct Contradictions {
    private struct Subject: Hashable {
        var place: String
        var matter: String
    }

    /// In words, the worst first.
    private(set) var texts: [String] = []
    /// Things that more than one agent has judged.
    private var shared = 0

    /// 0 to 1: of what several agents have judged, the share about which they agree; 1 where there is nothing such.
    var agreement: Double { shared == 0 ? 1 : 1 - Double(texts.count) / Double(shared) }

    private static let apart = 2

    init(_ results: [(agent: String, findings: [Finding])]) {
        guard results.count > 1 else { return }
        var judged: [Subject: [(agent: String, finding: Finding)]] = [:]
        for (agent, findings) in results {
            for finding in findings {
                let subject = Subject(place: "\(finding.location)", matter: finding.cwe ?? finding.rule)
                judged[subject, default: []].append((agent, finding))
            }
        }
        var found: [(worst: Severity, place: String, text: String)] = []
        for (subject, judgements) in judged where Set(judgements.map(\.agent)).count > 1 {
            shared += 1
            let sorted = judgements.sorted { $0.finding.severity < $1.finding.severity }
            guard let worst = sorted.first, let mildest = sorted.last, worst.agent != mildest.agent,
                mildest.finding.severity.steps(below: worst.finding.severity) >= Self.apart
            else { continue }
            found.append(
                (
                    worst.finding.severity, subject.place,
                    "\(worst.finding.title) at \(subject.place): \(worst.finding.severity.rawValue) to \(worst.agent), "
                        + "\(mildest.finding.severity.rawValue) to \(mildest.agent)"
                ))
        }
        texts = found.sorted { ($0.worst, $0.place, $0.text) < ($1.worst, $1.place, $1.text) }.map(\.text)
    }
}

extension Severity {
    fileprivate func steps(below worse: Severity) -> Int {
        (Self.allCases.firstIndex(of: self) ?? 0) - (Self.allCases.firstIndex(of: worse) ?? 0)
    }
}
