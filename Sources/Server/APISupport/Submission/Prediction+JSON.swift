package import JSON
import Learning
package import Orchestration

extension Prediction {
    package func write(to json: inout JSONWriter) {
        json.field("success_probability", share: min(success, 0.999))
        json.field("duration_seconds", object: seconds.write)
        json.field("cost_usd", object: costUSD.write)
        json.field("quality_score", share: quality)
        json.field("confidence", share: confidence)
        json.field("samples", samples)
        json.name("recommended_agents")
        json.array(of: recommended) { json, recommendation in
            json.object { json in
                json.field("agent_id", recommendation.agent)
                json.field("score", share: recommendation.score)
                json.field("reasons", strings: recommendation.reasons)
            }
        }
        json.field("risk_factors", strings: risks)
        json.field("model_version", version)
    }

    /// What `TaskSpec.prediction` holds.
    /// - Parameter selection: nil where the client chose the agents.
    package func document(with selection: Selection?) -> [UInt8] {
        JSONWriter.document(capacity: 768) { json in
            json.object { json in
                if let selection {
                    json.field("reasons", strings: selection.reasons)
                    json.field("policy", selection.policy.rawValue)
                    json.field("propensity", share: selection.propensity)
                }
                json.field("model_version", version)
                json.field("prediction", object: write)
            }
        }
    }
}

extension Quantiles {
    fileprivate func write(to json: inout JSONWriter) {
        json.field("p50", amount: p50)
        json.field("p90", amount: p90)
    }
}

extension JSONWriter {
    /// To thousandths.
    package mutating func field(_ name: StaticString, share value: Double?) {
        field(name, decimal: value.map { UInt64((min(max($0, 0), 1) * 1e3).rounded()) }, digits: 3)
    }

    /// To three significant digits, and at most to millionths.
    package mutating func field(_ name: StaticString, amount value: Double?) {
        let millionths = value.map { value in
            var (digits, scale) = (UInt64((min(max(value, 0), 1e12) * 1e6).rounded()), UInt64(1))
            while digits / scale >= 1_000 { scale *= 10 }
            digits += scale / 2
            return digits - digits % scale
        }
        field(name, decimal: millionths, digits: 6)
    }
}
