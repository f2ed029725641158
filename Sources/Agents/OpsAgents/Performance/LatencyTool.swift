import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// How fast an address answers, and whether it delivers as it should.
struct LatencyTool: Tool {
    let name: ToolName = "latency"
    let summary =
        "Samples the latency of a URL at a low, steady rate, and checks compression, caching and connection reuse."
    let inputSchema: JSONValue = [
        "type": "object",
        "required": ["target"],
        "properties": [
            "target": ["type": "string", "description": "a URL"],
            "requests": ["type": "integer", "minimum": 1], "per_second": ["type": "integer", "minimum": 1],
            "slow_ms": ["type": "integer", "minimum": 1],
        ],
    ]

    private static let slow = Rule(
        id: "http.slow", severity: .medium, certainty: .measured, title: "Slow responses",
        description: "At least one request in twenty is slow enough for users to notice.",
        remediation: "Find out where the server spends this time: its request log by route, its queries, a profile.")
    private static let failures = Rule(
        id: "http.failures", severity: .medium, certainty: .measured, title: "Failed requests",
        description: "At this low rate every request should succeed.",
        remediation: "Look up the failed requests in the server's log.")
    private static let fallsBehind = Rule(
        id: "http.falls-behind", severity: .high, certainty: .likely, title: "The server falls behind",
        description:
            "Each request waits longer than the one before, as in a queue that grows: the server cannot keep up.",
        remediation: "Look for what handles one request at a time: a lock, a pool of one connection, a single worker.")

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let limits = context.limits
        guard let target = arguments["target"]?.stringValue,
            case .address(let url) = try AgentTarget(target, as: [.workspacePath, .webAddress], limits: limits)
        else { return Evidence(tool: name, headline: "", coverage: Coverage(examined: 0, seen: 0)) }
        let delivery = try await Delivery(of: url, in: context)
        let loop = loop(arguments, answerBytes: delivery.page.body.count, in: context)
        let request = delivery.request
        let samples = try await loop.run { () async throws(AgentError) -> WebPage in try await context.fetch(request) }
        return evidence(samples, loop, delivery, slow: Double(arguments["slow_ms"]?.integerValue ?? 1_000), limits)
    }

    /// As many requests as are asked for, allowed, and possible in half of the time that is left.
    private func loop(_ arguments: JSONValue, answerBytes: Int, in context: ToolContext) -> OpenLoop {
        let limits = context.limits
        func wanted(_ name: String, _ usual: Int, _ limit: Int) -> Int {
            max(1, min(limit, arguments[name]?.integerValue.map { Int(clamping: $0) } ?? usual))
        }
        let perSecond = wanted("per_second", 10, limits.ops.sampledRequestsPerSecond)
        var requests = wanted("requests", 60, limits.ops.sampledRequests)
        requests = min(requests, max(1, limits.ops.sampledBytes / max(1, answerBytes)))
        if let deadline = context.deadline {
            let seconds = max(0, min(3_600, (deadline - .now).seconds / 2))
            requests = min(requests, max(1, Int(seconds * Double(perSecond))))
        }
        return OpenLoop(requests: requests, perSecond: perSecond, maximumInFlight: limits.ops.sampledRequestsInFlight)
    }

    private func evidence(
        _ samples: [OpenLoop.Sample], _ loop: OpenLoop, _ delivery: Delivery, slow: Double, _ limits: Limits
    ) -> Evidence {
        let answered = samples.filter { $0.page != nil }
        let failed = samples.count { $0.isFailed }
        var evidence = Evidence(
            tool: name, headline: "", coverage: Coverage(examined: answered.count + 1, seen: samples.count + 1))
        if answered.count < samples.count {
            evidence.uncheckedParts = ["latency of \(Grouped.many(samples.count - answered.count, "request")) (no response)"]
        }
        var findings = delivery.findings(limits)
        if failed > 0 {
            var rule = Self.failures
            if 10 * failed >= samples.count { rule.severity = .high }
            let text = "\(failed) of \(Grouped.many(samples.count, "request")) failed"
            findings.append(delivery.finding(rule, text, limits))
        }
        if let latency = LatencyQuantiles(answered.map(\.milliseconds)) {
            let texts = [latency.median, latency.p95, latency.p99, latency.greatest].map(LatencyQuantiles.text)
            if latency.p95 >= slow {
                var rule = Self.slow
                if latency.median >= slow { rule.severity = .high }
                findings.append(delivery.finding(rule, "median \(texts[0]) ms, p95 \(texts[1]) ms", limits))
            }
            if let growth = Self.growth(answered) {
                findings.append(
                    delivery.finding(Self.fallsBehind, "\(growth) at \(loop.perSecond) requests a second", limits))
            }
            evidence.headline =
                "median \(texts[0]) ms, p95 \(texts[1]) ms, p99 \(texts[2]) ms, \(failed) of \(samples.count) failed"
            evidence.metrics = [
                Metric("median_ms", "median in milliseconds", latency.median),
                Metric("p95_ms", "95th percentile in milliseconds", latency.p95),
                Metric("p99_ms", "99th percentile in milliseconds", latency.p99),
            ]
            evidence.tables = [
                EvidenceTable(
                    title: "Latency",
                    columns: ["Requests", "Median ms", "p95 ms", "p99 ms", "Max ms", "First ms", "Failed"].map {
                        .init($0, isNumber: true)
                    },
                    rows: [
                        [Grouped.count(samples.count)] + texts
                            + [LatencyQuantiles.text(1_000 * delivery.page.elapsed.seconds), Grouped.count(failed)]
                    ], limit: 1)
            ]
            if latency.count < 100 {
                evidence.notes.append("With fewer than 100 requests the p99 is close to the maximum.")
            }
        } else {
            evidence.headline = "none of \(Grouped.many(samples.count, "request")) was answered"
        }
        evidence.metrics += [
            Metric("failed", "failed requests", 100 * Double(failed) / Double(max(1, samples.count)), unit: .percent),
            Metric("answer_bytes", "response size as sent", Double(delivery.page.body.count), unit: .bytes),
        ]
        evidence.tables.append(delivery.table)
        evidence.notes += delivery.notes
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        return evidence
    }

    /// What the first and the last quarter of the answers took, if the wait has grown all the time.
    static func growth(_ answered: [OpenLoop.Sample]) -> String? {
        guard answered.count >= 20 else { return nil }
        let quarter = answered.count / 4
        let first = Statistics.median(answered.prefix(quarter).map(\.milliseconds).sorted())
        let last = Statistics.median(answered.suffix(quarter).map(\.milliseconds).sorted())
        let order = answered.map { (x: Double($0.number), y: $0.milliseconds) }
        guard last >= 3 * first, last - first >= 50, Statistics.rankCorrelation(order) ?? 0 >= 0.8 else { return nil }
        return "\(LatencyQuantiles.text(first)) ms at first, \(LatencyQuantiles.text(last)) ms at last"
    }
}
