import ClusterState
import SwiftProtobuf
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import Orchestration

/// What several agents say together.
@Suite("Combined results")
struct CombinedResultTests {
    private static func finding(_ severity: Severity, line: Int = 3, rule: String = "rule", cwe: String? = nil)
        -> Finding
    {
        Finding(
            id: "\(rule)-\(line)", rule: rule, severity: severity, certainty: .measured, title: "Trouble",
            description: "", location: Location(path: "a.swift", line: line), evidence: "x", remediation: "", cwe: cwe)
    }

    private static func part(
        _ agent: String, _ findings: [Finding] = [], step: String? = nil, quality: Double = 1,
        recommendations: [String] = []
    ) -> Aggregation.Part {
        Aggregation.Part(
            step: step ?? agent, agent: agent, outcome: .completed,
            result: AgentResult(
                success: true, output: "", summary: "\(agent) has looked.", findings: findings, omittedFindings: 0,
                findingCounts: [:], recommendations: recommendations, artifacts: [], qualityScore: quality,
                confidence: 1, durationSeconds: 0, provider: "builtin", model: "", tokens: TokenCount(),
                costMicroUSD: 0, tools: [], attempts: [], safety: SafetyReport()))
    }

    @Test(
        "agents contradict each other where one thing is two severities apart to them",
        arguments: [
            (Severity.critical, Severity.medium, true), (.high, .medium, false), (.high, .low, true),
            (.medium, .medium, false), (.low, .info, false), (.medium, .info, true),
        ])
    func contradiction(_ one: Severity, _ other: Severity, _ isOne: Bool) {
        let whole = Aggregation.combine([
            Self.part("first", [Self.finding(one)]), Self.part("second", [Self.finding(other)]),
        ])
        #expect(
            whole.contradictions
                == (isOne ? ["Trouble at a.swift:3: \(one) to first, \(other) to second"] : []))
        #expect(whole.qualityScore == (isOne ? 0.5 : 1), "who disagrees is believed half")
        #expect(whole.summary.contains("They disagree about 1") == isOne)
    }

    @Test("one thing is one place, and one weakness whatever the rules are called")
    func subject() {
        func contradictions(_ one: Finding, _ other: Finding) -> Int {
            Contradictions([("first", [one]), ("second", [other])]).texts.count
        }
        let worst = Self.finding(.critical, rule: "a", cwe: "CWE-95")
        #expect(contradictions(worst, Self.finding(.info, rule: "b", cwe: "CWE-95")) == 1)
        #expect(contradictions(worst, Self.finding(.info, rule: "a", cwe: "CWE-20")) == 0)
        #expect(contradictions(worst, Self.finding(.info, line: 4, rule: "a", cwe: "CWE-95")) == 0)
        #expect(Contradictions([("alone", [worst, Self.finding(.info, rule: "b", cwe: "CWE-95")])]).texts.isEmpty)
    }

    @Test("the worst findings come first and once, and no recommendation is repeated")
    func ranking() {
        let whole = Aggregation.combine([
            Self.part(
                "first", [Self.finding(.low), Self.finding(.high, line: 9)], recommendations: ["Test it", "Log"]),
            Self.part("second", [Self.finding(.low), Self.finding(.critical, line: 5)], recommendations: ["test it"]),
        ])
        #expect(whole.keyFindings.map(\.location.line) == [5, 9, 3])
        #expect(whole.recommendations == ["Test it", "Log"])
    }

    @Test("the quality is that of the agents, those with evidence first, and falls with each that failed")
    func quality() {
        let found = Self.part("found", [Self.finding(.low), Self.finding(.low, line: 4)], quality: 1)
        let empty = Self.part("empty", quality: 0)
        #expect(Aggregation.combine([found, empty]).qualityScore == 0.75)
        let failed = Aggregation.Part(
            step: "broken", agent: "broken", outcome: .failed, result: nil,
            failure: .with { $0.message = "out of paper" })
        let whole = Aggregation.combine([found, failed])
        #expect(whole.successRate == 0.5)
        #expect(whole.qualityScore == 0.5)
        #expect(whole.failedAgents == ["broken"])
        #expect(whole.summary.contains("broken: out of paper"))
        #expect(whole.output.contains("out of paper"))
    }

    @Test("the report warns of what any agent was warned of, and names what all have made")
    func frame() throws {
        let parts = ["first", "second"].map { agent in
            var part = Self.part(agent)
            part.result?.safety.flags = ["prompt_injection_suspected"]
            part.result?.artifacts = [Artifact("\(agent).csv", mediaType: "text/csv", content: "a")]
            return part
        }
        let report = Aggregation.combine(parts).output
        #expect(report.hasPrefix("**Warning:**\n\n- The input contains"))
        #expect(report.ranges(of: "The input contains").count == 1)
        #expect(
            report.hasSuffix(
                "## Generated files\n\n- `first.csv` (text/csv, 1 byte)\n- `second.csv` (text/csv, 1 byte)\n"))
    }

    @Test("the report keeps what each agent says of its findings: doubts, weaknesses, explanations, notes")
    func findings() throws {
        var doubtful = Self.finding(.high, cwe: "CWE-95")
        (doubtful.certainty, doubtful.description) = (.possible, "It may be run.")
        var first = Self.part("first", [doubtful] + (10...40).map { Self.finding(.low, line: $0) })
        first.result?.notes = ["Half was read.", "No history."]
        var second = Self.part("second", [doubtful])
        second.result?.notes = ["No history."]
        let report = Aggregation.combine([first, second]).output
        let head = "1. **high** · possible · Trouble (CWE-95) — `a.swift:3` · found by first, second"
        #expect(report.contains("\(head)\\\n   `x`\\\n   It may be run."))
        #expect(report.contains("2. **low** · Trouble — `a.swift:10` · found by first\\\n"))
        #expect(report.contains("\n\nand 12 more."))
        #expect(report.contains("## Notes\n\n- Half was read.\n- No history.\n"))
    }

    @Test("a failure says each reason once, and ends no sentence twice")
    func reasons() throws {
        var result = try #require(Self.part("data_agent").result)
        result.success = false
        result.tools = (["profile", "charts"] as [ToolName]).map {
            ToolRun(name: $0, ok: false, durationSeconds: 0, error: "'a.json' is not valid JSON.")
        }
        #expect(StepRunner.report(result, after: 1).failure?.message == "'a.json' is not valid JSON")
        result.tools = []
        result.summary = "Nothing could be examined."
        let failed = Aggregation.Part(
            step: "look", agent: "data_agent", outcome: .failed, result: nil,
            failure: StepRunner.report(result, after: 1).failure)
        #expect(Aggregation.combine([failed]).summary == "Failed: Nothing could be examined.")
    }

    @Test("without an agent that did its part there is no result, but a failure that names each")
    func allFailed() {
        let failed = ["one", "other"].map { agent in
            Aggregation.Part(
                step: agent, agent: agent, outcome: .failed, result: nil, failure: .with { $0.message = "no \(agent)" })
        }
        let finish = Aggregation.finish(failed)
        #expect(finish.outcomeCode == .failed)
        #expect(finish.failure.reasonCode == .agentsFailed)
        #expect(finish.failure.message == "one: no one; other: no other")
        #expect(finish.resultSource == nil)
    }

    @Test("steps of one agent are told apart by their ids, and what they say alike is said once")
    func severalSteps() {
        let alike = (1...64).map { Self.part("reader", step: "part-\($0)") }
        let whole = Aggregation.combine(alike + [Self.part("writer", step: "write")])
        #expect(whole.summary == "64 steps: reader has looked. writer has looked.")
        #expect(whole.output.hasPrefix("# 65 steps of one task\n"))
        let speaker = "64 steps (part-1, part-2, part-3, part-4, part-5 and 59 more)"
        #expect(whole.output.contains("\n- **\(speaker)**: reader has looked.\n- **writer**: writer has looked.\n"))
        let failed = ["north", "south", "west"].map { step in
            Aggregation.Part(
                step: step, agent: "reader", outcome: .failed, result: nil,
                failure: .with { $0.message = step == "west" ? "no map" : "no light" })
        }
        #expect(
            Aggregation.finish(failed).failure.message
                == "2 steps (north, south): no light; west: no map")
    }
}
