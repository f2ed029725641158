import APICore
import ClusterState
import JSON
import Learning
import Orchestration

extension Schemas {
    static let prediction: [NamedSchema] = [
        (
            "Prediction",
            record([
                "success_probability": probability, "duration_seconds": quantiles, "cost_usd": quantiles,
                "quality_score": probability, "confidence": probability,
                "samples": [
                    "type": "integer",
                    "description": "Finished steps behind the prediction. 0: the estimates are priors.",
                ],
                "recommended_agents": list(
                    of: record(["agent_id": string, "score": probability, "reasons": list(of: string)])),
                "risk_factors": list(of: string), "model_version": string,
            ])
        )
    ]

    static let learnedModels: [NamedSchema] = [
        (
            "ResourceForecast",
            record([
                "time_horizon": integer, "arrivals": interval, "slots": interval, "nodes": interval, "tokens": interval,
                "cost_usd": interval, "cost_note": string, "recommended_nodes": integer, "slots_per_node": integer,
                "pattern": word(Forecast.Pattern.allCases.map(\.rawValue)), "history_hours": number,
                "model_version": string,
            ])
        ),
        (
            "LearnedModels",
            record(
                [
                    "model_version": string, "health": word(LearnedModels.Health.allCases.map(\.rawValue)),
                    "examples": integer, "drifts": integer, "duration_p90_coverage": share,
                    "models": list(
                        of: record([
                            "name": string, "metric": string, "error": nullable(number), "baseline": string,
                            "baseline_error": nullable(number), "samples": integer,
                        ])),
                    "calibration": list(
                        of: record(["predicted": probability, "observed": probability, "samples": integer])),
                    "ratings": list(
                        of: record([
                            "task_type": string, "agent_id": string, "success": probability, "quality": share,
                            "samples": integer, "feedback_samples": integer,
                        ])),
                ],
                optional: [
                    "trained_on": ["type": "integer", "description": "After a retraining: the examples that it used."]
                ])
        ),
    ]

    static let feedback: [NamedSchema] = [
        (
            "NewFeedback",
            object(
                [
                    "score": probability, "comment": text(0...Limits.version1.commentBytes),
                    "name": text(matching: ScoreName.pattern, example: "accuracy"),
                ], required: ["score"], isClosed: true)
        ),
        (
            "Feedback",
            record([
                "task_id": string, "score": share, "comment": nullable(string), "given_by": nullable(string),
                "given_at": nullable(time), "name": string,
            ])
        ),
    ]

    private static let probability: JSONValue = ["type": "number", "minimum": 0, "maximum": 1]
    private static let quantiles = record(["p50": number, "p90": number])
    private static let interval = record(["expected": number, "low": number, "high": number])
}
