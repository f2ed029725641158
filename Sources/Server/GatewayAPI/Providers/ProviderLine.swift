import APISupport
import ClusterState
import FoundationEssentials
import JSON
import Providers
import Raft
import Telemetry

/// A provider as operators see it: what is configured, what the log has decided, how its calls go.
struct ProviderLine {
    let overview: ProviderRouter.Overview
    /// Nil: nothing was ever decided about it.
    let view: ProviderView?
    let now: ClusterMoment
    let nodeName: (NodeID) -> String

    func write(_ json: inout JSONWriter) {
        let configuration = overview.configuration
        json.field("provider_id", configuration.id.text)
        json.field("tier", configuration.tier.number)
        json.field("platform", configuration.platform?.rawValue)
        model(configuration, &json)
        json.name("models")
        json.array(of: configuration.allModels) { json, entry in
            json.object { json in
                model(entry, &json)
                json.field("model_name", entry.modelName)
                json.field("weight", entry.weight)
            }
        }
        json.field("configured", true)
        json.field("enabled", view?.isDisabled != true)
        json.field("breaker", object: breaker)
        json.name("keys")
        json.array(of: keys) { json, key in json.object { self.key(key, &$0) } }
        pausedModels(&json)
        figures(&json)
        json.field(
            "limits",
            object: { json in
                json.field("requests_per_minute", configuration.limits.requestsPerMinute)
                json.field("tokens_per_minute", configuration.limits.tokensPerMinute)
                json.field("concurrent_requests", configuration.limits.concurrentRequests)
            })
    }

    private func model(_ configuration: ProviderConfiguration, _ json: inout JSONWriter) {
        json.field("dialect", configuration.dialect.rawValue)
        json.field("model", configuration.model)
        json.field("priced", configuration.price.isKnown)
        json.field(
            "prices",
            object: { json in
                json.name("input_usd_per_million_tokens")
                json.dollars(configuration.price.inputPerMillionTokens)
                json.name("output_usd_per_million_tokens")
                json.dollars(configuration.price.outputPerMillionTokens)
            })
        let end = configuration.deprecatedAfter.map {
            WallTime(microsecondsSince1970: Int64($0.timeIntervalSince1970) * 1_000_000)
        }
        json.field("deprecated_after", end?.rfc3339)
        json.field("deprecated", end.map { $0 <= now.wall } ?? false)
    }

    /// By their fingerprints. 0 stands for no key, which a server may refuse as well.
    private var keys: [UInt64] {
        let configured = overview.configuration.keys.map(\.fingerprint)
        let hasRefusal = view?.record.keys.contains { $0.key == 0 && $0.problem != nil } == true
        return configured.isEmpty && hasRefusal ? [0] : configured
    }

    private func breaker(_ json: inout JSONWriter) {
        let record = view?.record
        let hasChanged = record.map { $0.changedWall > 0 } ?? false
        json.field("state", (view?.breaker ?? .closed).name)
        json.field("epoch", view?.epoch.rawValue ?? 0)
        json.field("cause", view?.cause?.name)
        json.field("message", record.flatMap { $0.message.isEmpty ? nil : $0.message })
        json.field("changed_at", hasChanged ? record.map { WallTime(unsigned: $0.changedWall).rfc3339 } : nil)
        json.field("requested_by", record.flatMap { $0.requestedBy.isEmpty ? nil : $0.requestedBy })
        json.field("due_at", view?.dueAt.map { now.wall(at: $0).rfc3339 })
        json.field("probe_node", view?.probe.map { nodeName($0.node) })
    }

    private func limitEnd(of id: UInt64) -> ClusterTime? {
        view?.record.keys.first { $0.key == id && $0.limitedUntil > now.cluster }?.limitedUntil
    }

    private func pausedModels(_ json: inout JSONWriter) {
        json.name("paused_models")
        json.array(of: overview.configuration.possiblePauses.filter { limitEnd(of: $0.id) != nil }) { json, pause in
            json.object { json in
                json.field("model", pause.model)
                json.field("key", pause.key == 0 ? nil : Self.label(of: pause.key))
                json.field("limited_until", limitEnd(of: pause.id).map { now.wall(at: $0).rfc3339 })
            }
        }
    }

    private static func label(of fingerprint: UInt64) -> String {
        let digits = String(fingerprint, radix: 16)
        return String((String(repeating: "0", count: 16 - digits.count) + digits).prefix(8))
    }

    private func key(_ fingerprint: UInt64, _ json: inout JSONWriter) {
        let known = view?.record.keys.first { $0.key == fingerprint }
        let end = overview.configuration.limitIDs(ofKey: fingerprint).compactMap { limitEnd(of: $0) }.max()
        json.field("key", Self.label(of: fingerprint))
        json.field("state", known?.problem != nil ? "disabled" : end != nil ? "limited" : "ok")
        json.field("limited_until", end.map { now.wall(at: $0).rfc3339 })
        json.field("problem", known?.problem?.name)
    }

    private func figures(_ json: inout JSONWriter) {
        let figures = overview.figures
        let ended = figures.completed + figures.failed
        json.field("requests_completed", figures.completed)
        json.field("requests_failed", figures.failed)
        json.field("error_rate", decimal: ended == 0 ? nil : UInt64(figures.failed * 1_000_000 / ended), digits: 6)
        json.field("in_flight", figures.inFlight)
        json.field(
            "latency",
            object: { json in
                json.field("p50_seconds", decimal: Self.microseconds(figures.answerTimes, 0.5), digits: 6)
                json.field("p95_seconds", decimal: Self.microseconds(figures.answerTimes, 0.95), digits: 6)
                let first = figures.firstContentTimes
                json.field("first_content_p50_seconds", decimal: Self.microseconds(first, 0.5), digits: 6)
                json.field("first_content_p95_seconds", decimal: Self.microseconds(first, 0.95), digits: 6)
            })
        json.field(
            "tokens",
            object: { json in
                json.field("input", figures.inputTokens)
                json.field("output", figures.outputTokens)
            })
        json.name("cost_usd")
        json.dollars(MicroUSD(figures.costMicroUSD))
        json.field(
            "cost_note", "Only the calls of the reachable nodes since they started; GET /api/v1/usage has all spending."
        )
    }

    private static func microseconds(_ window: LatencyWindow, _ share: Double) -> UInt64? {
        window.quantile(share).map { UInt64($0 / .microseconds(1)) }
    }
}
