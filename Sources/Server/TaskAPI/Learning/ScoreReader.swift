import APICore
import APISupport
import ClusterState
import JSON
import Storage
import Telemetry

/// The names of scores. The state and PostgreSQL store the overall score without one.
enum ScoreName {
    static let overall = "overall"
    static let pattern = TeamName.pattern
    static let expectation = TeamName.expectation

    static func isValid(_ name: String) -> Bool { TeamName.isValid(name) }
}

/// Merges the recent scores of the state with those in PostgreSQL.
struct ScoreReader {
    let history: StoredHistory?
    let state: ClusterState

    /// The scores of each task's current run: the overall score first, then by name.
    /// - Parameter tasks: of one tenant.
    func scores(of tasks: [StoredTask]) async throws(Problem) -> [[FeedbackRecord]] {
        let stored = try await stored(for: tasks.filter(mayHaveOlderScores).map(\.key))
        return tasks.map { task in
            let recent = state.scores(on: task.key)
            let all = (stored[task.key.id, default: []] + recent).filter { $0.runAttempt == task.execution.runAttempt }
            return Dictionary(all.map { ($0.name, $0) }) { $1 }.values.sorted { $0.name < $1.name }
        }
    }

    /// The state has all scores of a task that was created after its oldest example, so an outage does not hide them.
    private func mayHaveOlderScores(_ task: StoredTask) -> Bool {
        guard let view = state.task(task.key) else { return true }
        guard let oldest = state.examples(after: 0, limit: 1).first else { return false }
        return oldest.number > 1 && oldest.record.revision >= view.createdRevision.rawValue
    }

    private func stored(for keys: [TaskKey]) async throws(Problem) -> [String: [FeedbackRecord]] {
        guard let history, let identity = ClusterIdentity(state), state.machineVersion >= ClusterState.learningSince
        else { return [:] }
        do throws(StorageError) {
            return try await history.learning.scores(on: keys, includesNamed: state.supportsTrends, of: identity)
        } catch {
            throw Problem(error)
        }
    }
}

extension JSONWriter {
    /// Without a score, the fields besides the name are null.
    mutating func scoreFields(_ score: FeedbackRecord?) {
        let name = score?.name ?? ""
        field("name", name.isEmpty ? ScoreName.overall : name)
        field("score", decimal: score.map { UInt64($0.scorePpm) }, digits: 6)
        field("comment", score?.comment)
        field("given_by", score?.givenBy)
        field("given_at", score.map { WallTime(unsigned: $0.givenWall).rfc3339 })
    }

    mutating func scoreList(_ scores: [FeedbackRecord]) {
        name("scores")
        array(of: scores) { json, score in json.object { $0.scoreFields(score) } }
    }
}
