import AgentRuntime
import AnalysisKit
public import ClusterState
public import Storage

/// What a step is told of what came before: every step that it needs, also over others, and the tasks that its task depends on.
struct EarlierResults: Sendable {
    let state: ClusterState
    /// A task that has left the state; nil where there is no such place.
    let archive: TaskArchiveReader?

    /// Findings of one result that are handed on.
    private static let findings = 20

    /// - Throws: `DependencyFault`, or `StorageError` if a task that has left the state cannot be read now.
    @inline(never)
    func before(_ ordinal: UInt32, of key: TaskKey) async throws -> [EarlierResult] {
        guard let view = state.task(key) else { return [] }
        var results: [EarlierResult] = []
        for id in view.spec.dependsOn {
            guard let dependency = TaskKey(tenant: key.tenant, id: id) else { continue }
            let found = try await self.task(dependency)
            results.append(Self.result(of: try DependencyFault.check(found, dependency)))
        }
        let needed = view.spec.ancestors(of: ordinal)
        guard !needed.isEmpty else { return results }
        guard let task = await live(view) else {
            throw StorageError.unavailable(reason: "the results of earlier steps cannot be read from this node's disk")
        }
        for execution in task.currentExecutions where needed.contains(execution.step) {
            guard execution.status == .completed else { continue }
            results.append(
                Self.result(
                    source: execution.stepID, agent: execution.agent, summary: execution.summary,
                    json: execution.result))
        }
        return results
    }

    func task(_ key: TaskKey) async throws(StorageError) -> StoredTask? {
        if let view = state.task(key), let task = await live(view) { return task }
        return try await archive?(key)
    }

    /// Nil where its payloads have left the node since.
    private func live(_ view: TaskView) async -> StoredTask? {
        await state.reading { state in try? StoredTask(view, in: state) }
    }

    private static func result(of task: StoredTask) -> EarlierResult {
        result(
            source: task.key.id, agent: task.assignedAgents.count == 1 ? task.assignedAgents[0] : "",
            summary: task.summary, json: task.result)
    }

    /// Of a step's result, or of a whole task's, which calls its findings `key_findings`.
    private static func result(source: String, agent: String, summary: String?, json: [UInt8]?) -> EarlierResult {
        let value = json.flatMap { try? AgentJSON.decode(Found.self, from: $0) }
        var result = EarlierResult(
            source: source, agent: agent, summary: summary ?? "",
            findings: Array((value?.findings ?? value?.keyFindings ?? []).prefix(findings)),
            recommendations: value?.recommendations ?? [])
        result.patch = value?.artifacts?.first(where: \.isPatch)?.content ?? ""
        return result
    }

    private struct Found: Decodable {
        var findings: [Finding]?
        var keyFindings: [Finding]?
        var recommendations: [String]?
        var artifacts: [Artifact]?

        enum CodingKeys: String, CodingKey {
            case findings, recommendations, artifacts
            case keyFindings = "key_findings"
        }
    }
}

/// Reads a task that has left the replicated state; nil where there is none.
public typealias TaskArchiveReader = @Sendable (TaskKey) async throws(StorageError) -> StoredTask?

extension TaskSpec {
    /// The steps that a step needs, directly or through others.
    package func ancestors(of ordinal: UInt32) -> Set<UInt32> {
        var needed: Set<UInt32> = []
        var open = steps[Int(ordinal)].needs
        while let next = open.popLast() {
            if needed.insert(next).inserted { open += steps[Int(next)].needs }
        }
        return needed
    }
}
