import AgentRuntime
import AnalysisKit
import ClusterState
import SwiftProtobuf
import TextEncoding

/// What one step does outside the cluster, by way of the log.
struct StepEffects: EffectLog {
    let run: TaskRun
    let ordinal: UInt32
    /// Tells this run of the step from others.
    let announcement = UInt64.random(in: 1 ... .max)

    func announce(_ effect: Effect) async throws(AgentError) -> EffectNotice {
        // While a member is of the version before, nobody can be told.
        guard run.cluster.state.machineVersion >= ClusterState.effectsSince else {
            return EffectNotice(marker: "\(run.key.id).\(ordinal).\(effect.key)", past: .nothing)
        }
        let result = await run.commit(
            .effectIntended(
                .with {
                    $0.taskID = run.key.id
                    $0.epoch = run.epoch.rawValue
                    $0.step = ordinal
                    $0.key = effect.key
                    $0.repeatCode = EffectRepeatCode(effect.repetition)
                    $0.description_p = run.runner.redact(effect.summary).cut(toBytes: TaskRun.effectWordsBytes)
                    $0.announcement = announcement
                }))
        switch result {
        case .committed: break
        case .refused(let reason): throw .childProcess(program: "effects", reason: reason)
        case .taken, .stopped: throw .cancelled
        }
        guard let view = run.cluster.state.task(run.key), view.assignment?.epoch == run.epoch,
            let known = view.record.effect(effect.key, ofStep: ordinal)
        else { throw .cancelled }
        let marker = "\(view.idempotencyKey).\(view.spec.steps[Int(ordinal)].id).\(effect.key)"
        switch known.stateCode {
        case .uncertain: throw .uncertain(effect: effect.summary)
        case .done: return EffectNotice(marker: marker, past: .done(outcome: known.outcome))
        case .intended, .unspecified, .UNRECOGNIZED:
            return EffectNotice(marker: marker, past: known.isRepeated ? .perhaps : .nothing)
        }
    }

    func confirm(_ effect: Effect, outcome: String) async throws(AgentError) {
        guard run.cluster.state.machineVersion >= ClusterState.effectsSince else { return }
        let result = await run.commit(
            .effectDone(
                .with {
                    $0.taskID = run.key.id
                    $0.step = ordinal
                    $0.key = effect.key
                    $0.announcement = announcement
                    $0.outcome = outcome.cut(toBytes: TaskRun.effectWordsBytes)
                }))
        if case .stopped = result { throw .cancelled }
    }
}

extension EffectRepeatCode {
    fileprivate init(_ repetition: Effect.Repetition) {
        switch repetition {
        case .idempotent: self = .idempotent
        case .verifiable: self = .verifiable
        case .unsafe: self = .unsafe
        }
    }
}
