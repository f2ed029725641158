public import ClusterState
public import Telemetry

/// What an agent's new steps run with, and the changes that led there.
public struct AgentRollout: Sendable {
    /// When a version, model or prompt was first used.
    typealias Introduction = (cause: Regression.Cause, time: WallTime)

    /// Empty for an agent without workers.
    public let queue: String
    public let deployment: QueueDeployment
    public let changes: [AgentChange]
    /// With whether the failures count for the writer, which they do if it is the newer version.
    public let stateConflicts: [(conflict: StateConflict, blamesWriter: Bool)]
    private let model: String
    private let prompt: String
    private let isPromptDefault: Bool

    public init(of agent: String, tenant: String, in state: ClusterState) {
        let record = state.agent(tenant: tenant, id: agent)?.record ?? AgentRecord()
        queue = record.spec.queue
        deployment = state.queue(tenant: tenant, name: queue).deployment
        changes = record.changes
        stateConflicts = record.stateConflicts.map { ($0, record.isNewer($0.writer, than: $0.reader)) }
        model = record.spec.isModelDefault ? "" : record.spec.model.storable
        isPromptDefault = record.spec.isPromptDefault
        prompt = StepVariant.digest(ofPrompt: record.spec.prompt)
    }

    /// When the canary got its first share. Nil without a canary, or if the agent was created after that.
    public var canarySince: WallTime? {
        let shares = changes.reversed().filter { $0.code == .version }
            .prefix { $0.value == deployment.canary && $0.percent < 100 }
        return shares.last.map { WallTime(stored: $0.changedWall) }
    }

    /// The version to deploy in order to undo a cause; nil if a rollback would not undo it.
    public func rollbackTarget(for cause: Regression.Cause?) -> String? {
        let newest = deployment.canary.isEmpty ? deployment.current : deployment.canary
        guard cause?.dimension == .version, cause?.value == newest, !deployment.rollbackTarget.isEmpty else {
            return nil
        }
        return deployment.rollbackTarget
    }

    /// Whether new steps can still run with the cell's version, model and prompt.
    func isLive(_ cell: TrendCell) -> Bool {
        let hasPrompt = cell[.prompt] == prompt || isPromptDefault && cell[.prompt].isEmpty
        guard hasPrompt, model.isEmpty || cell[.model] == model else { return false }
        let version = cell[.version]
        return deployment.current.isEmpty || version == deployment.current
            || !version.isEmpty && version == deployment.canary
    }

    /// A rollback introduces nothing. A version that was never deployed is introduced by its first run.
    /// - Parameter cells: oldest first.
    func introductions(in cells: [TrendCell]) -> [Introduction] {
        var known: Set<Regression.Cause> = []
        var found: [Introduction] = []
        for change in changes {
            let cause = Regression.Cause(dimension: TrendDimension(change.code), value: change.value)
            known.insert(Regression.Cause(dimension: cause.dimension, value: change.previous))
            if known.insert(cause).inserted { found.append((cause, WallTime(stored: change.changedWall))) }
        }
        for cell in cells {
            let cause = Regression.Cause(dimension: .version, value: cell[.version])
            if known.insert(cause).inserted, cell.start > cells[0].start { found.append((cause, cell.start)) }
        }
        return found.filter { !$0.cause.value.isEmpty }
    }
}
