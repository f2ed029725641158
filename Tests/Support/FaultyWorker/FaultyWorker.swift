import AgentRuntime
import AnalysisKit
import Egress
import Glibc
import JSON
import Logging

/// A process for tools whose tools do everything that tools must not do.
@main
struct FaultyWorker {
    static func main() {
        var limits = WorkerLimits()
        limits.processorSeconds = 1
        limits.memoryBytes = 256 << 20
        ToolWorker.serve(limits: limits) { settings in
            if settings["is_broken"] == .bool(true) { throw AgentError.badRoot(path: "/", reason: "is broken") }
            return ToolWorker(
                catalog: AgentCatalog([.faulty]),
                tools: LocalTools(
                    workspace: try Workspace(roots: ["/"]), threads: ToolThreads(),
                    client: EgressClient(policy: EgressPolicy(), logger: Logger(label: "worker"))))
        }
    }
}

extension AgentDeclaration {
    static let faulty = AgentDeclaration(
        id: "faulty", name: "Faulty", description: "", taskTypes: ["faults"],
        tools: Fault.allCases.map { FaultyTool(fault: $0) }, prompt: "", target: [], parameters: [], needsOneOf: [])
}

enum Fault: String, CaseIterable {
    case none, crash, spin, hoard, wait, ignore, act
}

struct FaultyTool: Tool {
    let fault: Fault
    let summary = ""
    let inputSchema: JSONValue = ["type": "object"]
    var name: ToolName { ToolName(rawValue: fault.rawValue) }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        var words = "\(getpid())"
        switch fault {
        case .none: break
        case .crash: UnsafeMutablePointer<Int>(bitPattern: 16)?.pointee = 1
        case .spin: while words.count > 0 { words = String(words.reversed()) }
        case .hoard:
            var hoard: [[UInt8]] = []
            while words.count > 0 { hoard.append([UInt8](repeating: UInt8(hoard.count & 1) + 1, count: 1 << 20)) }
        case .wait: try await Task.sleep(for: .seconds(600))
        case .ignore:
            await Task.detached { while true { try? await Task.sleep(for: .seconds(1)) } }.value
        case .act:
            let effect = Effect(key: "act", repetition: .verifiable, summary: "something")
            let notice = try await context.effects.announce(effect)
            try await context.effects.confirm(effect, outcome: "done to \(notice.marker)")
            words = "\(notice.marker) \(notice.past)"
        }
        return Evidence(tool: name, headline: words, coverage: Coverage(examined: 1, seen: 1))
    }
}
