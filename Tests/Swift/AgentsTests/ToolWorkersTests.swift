import Foundation
import JSON
import Synchronization
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import BuiltinAgents

/// Tools in processes of their own. `FaultyWorker` is such a process; here only the names of its tools are known.
@Suite("Tools in processes of their own")
struct ToolWorkersTests {
    init() {
        // As in a node: a process that is gone is an error of the write, not the end of this one.
        signal(SIGPIPE, SIG_IGN)
    }

    private struct Named: Tool {
        let name: ToolName
        let summary = ""
        let inputSchema: JSONValue = [:]
        func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
            throw TestFailure("runs in the other process")
        }
    }

    private static func program(_ settings: JSONValue = [:]) throws -> WorkerProgram {
        let folder = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe") as NSString
        return WorkerProgram(
            path: folder.deletingLastPathComponent + "/faulty-worker", arguments: [],
            environment: ["SWIFT_BACKTRACE=enable=no"], settings: settings)
    }

    private func run(
        _ tools: [ToolName], on workers: ToolWorkers, in session: ToolSession = ToolSession()
    ) async throws -> [ToolOutcome] {
        try await workers.run(tools.map { Named(name: $0) }, [:], in: session)
    }

    private func process(_ outcome: ToolOutcome) throws -> String { try #require(outcome.evidence).headline }

    @Test("one process does for one run after the other, and ends when it has had nothing to do for a while")
    func reuse() async throws {
        var limits = WorkerLimits()
        limits.idleTime = .milliseconds(200)
        let workers = ToolWorkers(try Self.program(), limits: limits)
        defer { workers.shutDown() }
        let places = Mutex<[Int]>([])
        let session = ToolSession { place in places.withLock { $0.append(place) } }
        let first = try await run(["none", "none"], on: workers, in: session)
        #expect(places.withLock { $0 } == [0, 1])
        #expect(first.map(\.run.name) == ["none", "none"] && first.allSatisfy { $0.run.ok })
        let again = try await run(["none"], on: workers)
        #expect(try process(again[0]) == process(first[0]))
        let child = try #require(pid_t(process(first[0])))
        while kill(child, 0) == 0 { try await Task.sleep(for: .milliseconds(20)) }
        #expect(try await process(run(["none"], on: workers)[0]) != process(first[0]))
    }

    @Test("a process that is never idle makes room for a new one after so many runs")
    func turns() async throws {
        var limits = WorkerLimits()
        limits.runsPerProcess = 2
        let workers = ToolWorkers(try Self.program(), limits: limits)
        defer { workers.shutDown() }
        var processes: [String] = []
        for _ in 0..<5 { processes.append(try await process(run(["none"], on: workers)[0])) }
        #expect(processes[0] == processes[1] && processes[2] == processes[3] && Set(processes).count == 3)
    }

    @Test(
        "a tool that ends its process has failed, and the run goes on with the next",
        arguments: [
            ("crash", "signal 11"), ("spin", "CPU time"), ("hoard", "memory"),
        ] as [(ToolName, String)])
    func fault(_ tool: ToolName, reason: String) async throws {
        let workers = ToolWorkers(try Self.program())
        defer { workers.shutDown() }
        let places = Mutex<[Int]>([])
        let outcomes = try await run(
            ["none", tool, "none"], on: workers, in: ToolSession { place in places.withLock { $0.append(place) } })
        #expect(outcomes.map(\.run.ok) == [true, false, true])
        #expect(outcomes[1].run.error?.contains(reason) == true, "\(outcomes[1].run.error ?? "")")
        #expect(places.withLock { $0 } == [0, 1, 2])
        #expect(try process(outcomes[0]) != process(outcomes[2]))
    }

    @Test("the first tool of a run fails if it crashes a used process, but not if that was killed while idle")
    func firstTool() async throws {
        let workers = ToolWorkers(try Self.program())
        defer { workers.shutDown() }
        let child = try #require(pid_t(try await process(run(["none"], on: workers)[0])))
        kill(child, SIGKILL)
        #expect(try await run(["none"], on: workers).map(\.run.ok) == [true])
        let places = Mutex<[Int]>([])
        let outcomes = try await run(["crash"], on: workers, in: ToolSession { place in places.withLock { $0.append(place) } })
        #expect(outcomes[0].run.error?.contains("signal 11") == true)
        #expect(places.withLock { $0 } == [0])
    }

    @Test("a tool that takes too long is ended")
    func slow() async throws {
        var limits = WorkerLimits()
        limits.toolTime = .seconds(2)
        let workers = ToolWorkers(try Self.program(), limits: limits)
        defer { workers.shutDown() }
        let outcomes = try await run(["wait", "none"], on: workers)
        #expect(outcomes.map(\.run.ok) == [false, true])
        #expect(outcomes[0].run.error == "it took longer than 2.0 s")
    }

    @Test(
        "cancellation reaches the tool; one that does not listen is ended with its process",
        arguments: ["wait", "ignore"])
    func cancellation(tool: String) async throws {
        var limits = WorkerLimits()
        // One that listens is given the time that a busy machine takes.
        if tool == "wait" { limits.patience = .seconds(30) }
        let workers = ToolWorkers(try Self.program(), limits: limits)
        defer { workers.shutDown() }
        let before = try await process(run(["none"], on: workers)[0])
        let (begun, continuation) = AsyncStream<Void>.makeStream()
        let running = Task {
            // Only the start of a later tool is reported by the process itself.
            let session = ToolSession { place in if place == 1 { continuation.yield() } }
            return try await run(["none", ToolName(rawValue: tool)], on: workers, in: session)
        }
        for await _ in begun { break }
        running.cancel()
        await #expect(throws: AgentError.cancelled) { try await running.value }
        let after = try await process(run(["none"], on: workers)[0])
        #expect((after == before) == (tool == "wait"))
    }

    @Test("what a tool does outside is announced and confirmed by way of the node")
    func effects() async throws {
        final class Log: EffectLog {
            let lines = Mutex<[String]>([])
            func announce(_ effect: Effect) async throws(AgentError) -> EffectNotice {
                lines.withLock { $0.append("\(effect.key): \(effect.summary)") }
                return EffectNotice(marker: "m1", past: .perhaps)
            }
            func confirm(_ effect: Effect, outcome: String) async throws(AgentError) {
                lines.withLock { $0.append(outcome) }
            }
        }
        let workers = ToolWorkers(try Self.program())
        defer { workers.shutDown() }
        let log = Log()
        let outcomes = try await run(["act"], on: workers, in: ToolSession(effects: log))
        #expect(try process(outcomes[0]) == "m1 perhaps")
        #expect(log.lines.withLock { $0 } == ["act: something", "done to m1"])
    }

    @Test("new settings make new processes; what cannot begin at all is an error, not a tool's fault")
    func settings() async throws {
        let workers = ToolWorkers(try Self.program())
        defer { workers.shutDown() }
        let before = try await process(run(["none"], on: workers)[0])
        workers.change(settings: ["is_broken": true])
        await #expect(throws: AgentError.badRoot(path: "/", reason: "is broken")) {
            try await run(["none"], on: workers)
        }
        workers.change(settings: [:])
        #expect(try await process(run(["none"], on: workers)[0]) != before)
        let nothing = ToolWorkers(WorkerProgram(path: "/bin/true", arguments: [], environment: [], settings: [:]))
        defer { nothing.shutDown() }
        await #expect(throws: AgentError.self) { try await run(["none"], on: nothing) }
    }

    @Test("what a tool finds reaches the node as it was, and half a message is none")
    func messages() throws {
        var evidence = Evidence(tool: "t", headline: "häd", coverage: Coverage(examined: 1, seen: 2))
        evidence.metrics = [Metric("m", "a metric", 0.1, unit: .percent)]
        let columns = [EvidenceTable.Column("c", isNumber: true), EvidenceTable.Column("d")]
        evidence.tables = [EvidenceTable(title: "t", columns: columns, rows: [["1", "x"], ["2", ""]], limit: 1)]
        evidence.findings = [
            Finding(
                id: "i", rule: "r", severity: .high, certainty: .likely, title: "t", description: "d",
                location: Location(path: "a/b.swift", line: 3, pointer: "/x"), evidence: "e", remediation: "m",
                cwe: "CWE-1"),
            Finding(
                id: "j", rule: "r", severity: .info, certainty: .possible, title: "", description: "",
                location: Location(path: "", line: 1), evidence: "", remediation: "", cwe: nil),
        ]
        evidence.omitted = [.low: 3, .info: 1]
        evidence.notes = ["n"]
        evidence.artifacts = [Artifact("a.json", mediaType: "application/json", content: "{}")]
        let outcomes = [
            ToolOutcome(evidence, of: "t", durationSeconds: 0.25),
            ToolOutcome("t", failure: "f", isTemporary: true, durationSeconds: 1),
        ]
        var bytes: [UInt8] = []
        outcomes.pack(into: &bytes)
        var whole = PackedReader(bytes)
        let read = try [ToolOutcome](unpacking: &whole)
        #expect(read == outcomes)
        for count in 0..<bytes.count {
            var half = PackedReader(Array(bytes.prefix(count)))
            #expect(throws: MalformedMessage.self) { try [ToolOutcome](unpacking: &half) }
        }

        let arguments: JSONValue = ["a": [1, 1.5, "x", true, .null], "b": [:]]
        var packed: [UInt8] = []
        arguments.pack(into: &packed)
        var reader = PackedReader(packed)
        let readArguments = try JSONValue(unpacking: &reader)
        #expect(readArguments == arguments)
    }

    @Test("a tool's name means the same tool, whichever agents have it")
    func names() {
        let tools = AgentCatalog.builtIn().declarations.flatMap(\.tools)
        for (name, same) in Dictionary(grouping: tools, by: \.name) {
            #expect(Set(same.map { ObjectIdentifier(type(of: $0)) }).count == 1, "\(name)")
        }
    }
}
