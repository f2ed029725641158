import APISupport
import Access
import AgentRuntime
import AnalysisKit
import JSON
import Learning
import Orchestration

extension LearnedModels {
    func write(to json: inout JSONWriter, for caller: Principal, among agents: KnownAgents?) {
        json.field("model_version", version)
        json.field("health", health.rawValue)
        json.field("examples", through)
        json.field("drifts", models.drifts)
        json.field("duration_p90_coverage", share: models.durationCoverage)
        json.name("models")
        json.array(of: models.scores) { json, score in
            json.object { json in
                json.field("name", score.name)
                json.field("metric", score.metric)
                json.field("error", amount: score.accuracy.error)
                json.field("baseline", score.baseline)
                json.field("baseline_error", amount: score.accuracy.baseline)
                json.field("samples", score.accuracy.samples)
            }
        }
        json.name("calibration")
        json.array(of: models.calibration.bins) { json, bin in
            json.object { json in
                json.field("predicted", share: bin.predicted)
                json.field("observed", share: bin.observed)
                json.field("samples", bin.samples)
            }
        }
        var ratings = caller.may(.readAgents) ? models.ratings(for: caller.name) : []
        if let agents {
            let types = Set(agents.taskTypes)
            ratings.removeAll { !types.contains($0.taskType) || agents.agent(AgentID(rawValue: $0.agent)) == nil }
        }
        json.name("ratings")
        json.array(of: ratings) { json, rating in
            json.object { json in
                json.field("task_type", rating.taskType)
                json.field("agent_id", rating.agent)
                json.field("success", share: rating.success)
                json.field("quality", share: rating.quality)
                json.field("samples", rating.samples)
                json.field("feedback_samples", Int(rating.feedbackSamples.rounded()))
            }
        }
    }
}
