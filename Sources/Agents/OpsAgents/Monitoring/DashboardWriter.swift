import AgentRuntime
import AnalysisKit
import JSON

/// Writes a Grafana dashboard for the metrics that were found: what users get first, then what the service lives on.
struct DashboardWriter {
    /// Names that need no quotes, and series that are there.
    private let drawable: [MetricFamily]
    private let requests: RequestMetric?
    private let title: String
    private let limits: Limits

    init(_ families: [MetricFamily], title: String, limits: Limits) {
        drawable = families.filter { !$0.samples.isEmpty && RuleFileReader.isName($0.name, colons: false) }
        requests = RequestMetric.best(of: drawable)
        self.title = title
        self.limits = limits
    }

    private struct Panel {
        var title: String
        var description: String
        /// In Grafana's words: `s`, `bytes`, `reqps`.
        var unit: String
        var queries: [(expression: String, legend: String)]
    }

    private static let source: JSONValue = ["type": "prometheus", "uid": "${datasource}"]
    private static let interval = "[$__rate_interval]"

    /// Nil where nothing can be drawn.
    var dashboard: JSONValue? {
        let panels = Array((service + process + others).prefix(limits.ops.dashboardPanels))
        let own = drawable.first { !$0.isFromLibrary } ?? drawable.first
        guard !panels.isEmpty, let known = requests?.name ?? own?.samples.first?.name else { return nil }
        return [
            "title": .string(title), "tags": ["amas"], "schemaVersion": 38, "editable": false, "refresh": "30s",
            "time": ["from": "now-6h", "to": "now"],
            "templating": [
                "list": [
                    ["name": "datasource", "type": "datasource", "query": "prometheus", "label": "Data source"],
                    variable("job", label: "Job", "label_values(\(known), job)"),
                    variable("instance", label: "Instance", "label_values(\(known){job=~\"$job\"}, instance)"),
                ]
            ],
            "panels": .array(panels.enumerated().map { json($0.offset, $0.element) }),
        ]
    }

    private func variable(_ name: String, label: String, _ query: String) -> JSONValue {
        [
            "name": .string(name), "label": .string(label), "type": "query", "datasource": Self.source,
            "query": .string(query), "refresh": 2, "multi": true, "includeAll": true, "allValue": ".+",
            "current": ["text": "All", "value": "$__all"],
        ]
    }

    private func json(_ place: Int, _ panel: Panel) -> JSONValue {
        let targets = panel.queries.enumerated().map { number, query -> JSONValue in
            [
                "refId": .string(["A", "B", "C"][min(2, number)]), "expr": .string(query.expression),
                "legendFormat": .string(query.legend),
            ]
        }
        return [
            "id": .integer(Int64(place + 1)), "type": "timeseries", "title": .string(panel.title),
            "description": .string(panel.description.shortened(toBytes: 160)), "datasource": Self.source,
            "gridPos": [
                "h": 8, "w": 12, "x": .integer(place.isMultiple(of: 2) ? 0 : 12), "y": .integer(Int64(place / 2 * 8)),
            ],
            "fieldConfig": ["defaults": ["unit": .string(panel.unit)], "overrides": []], "targets": .array(targets),
        ]
    }

    private func selector(_ name: String, _ matcher: String = "") -> String {
        "\(name){job=~\"$job\", instance=~\"$instance\"\(matcher.isEmpty ? "" : ", ")\(matcher)}"
    }

    // MARK: What is drawn

    private var durations: [MetricFamily] { Array(drawable.filter { $0.isDuration && !$0.isFromLibrary }.prefix(4)) }

    /// Rate, errors and duration.
    private var service: [Panel] {
        var panels: [Panel] = []
        if let requests {
            let all = "sum(rate(\(selector(requests.name))\(Self.interval)))"
            let failed = "sum(rate(\(selector(requests.name, requests.failures))\(Self.interval)))"
            let ended = "sum by (\(requests.label)) (rate(\(selector(requests.name))\(Self.interval)))"
            panels = [
                Panel(
                    title: "Requests", description: "Requests a second, by how they ended.", unit: "reqps",
                    queries: [(ended, "{{\(requests.label)}}")]),
                Panel(
                    title: "Failed requests", description: "The share of requests with \(requests.failures).",
                    unit: "percentunit", queries: [("(\(failed) or 0 * \(all)) / \(all)", "failed")]),
            ]
        }
        return panels
            + durations.map { family in
                let buckets = "sum by (le) (rate(\(selector("\(family.name)_bucket"))\(Self.interval)))"
                return Panel(
                    title: Self.title(family.name), description: family.help ?? family.name, unit: "s",
                    queries: [("0.5", "half"), ("0.95", "95 %"), ("0.99", "99 %")].map { share, legend in
                        ("histogram_quantile(\(share), \(buckets))", legend)
                    })
            }
    }

    private var process: [Panel] {
        let names = Set(drawable.map(\.name))
        return [
            ("process_cpu_seconds_total", "Processor", "Processors in use.", "none", true),
            ("process_resident_memory_bytes", "Memory", "Resident memory.", "bytes", false),
            ("process_open_fds", "File descriptors", "Open files and connections.", "none", false),
        ].filter { names.contains($0.0) }.map { name, title, description, unit, isCounter in
            let series = isCounter ? "rate(\(selector(name))\(Self.interval))" : selector(name)
            return Panel(title: title, description: description, unit: unit, queries: [(series, "{{instance}}")])
        }
    }

    private var others: [Panel] {
        drawable.compactMap { family in
            let name = family.name
            guard !family.isFromLibrary, !["_info", "_created", "_timestamp_seconds"].contains(where: name.hasSuffix),
                !["up", requests?.name].contains(name), !name.hasPrefix("scrape_")
            else { return nil }
            let (help, title) = (family.help ?? name, Self.title(name))
            switch family.type {
            case .counter:
                guard let counter = family.samples.first(where: { $0.name.hasSuffix("_total") })?.name else {
                    return nil
                }
                let unit =
                    counter.hasSuffix("_bytes_total") ? "Bps" : counter.hasSuffix("_seconds_total") ? "none" : "ops"
                let rate = "sum by (job) (rate(\(selector(counter))\(Self.interval)))"
                return Panel(title: title, description: help, unit: unit, queries: [(rate, "{{job}}")])
            case .gauge:
                let units = ["_bytes": "bytes", "_seconds": "s", "_ratio": "percentunit", "_celsius": "celsius"]
                let unit = units.first { name.hasSuffix($0.key) }?.value ?? "none"
                return Panel(title: title, description: help, unit: unit, queries: [(selector(name), "__auto")])
            case .histogram, .summary, .untyped, .unknown, .info, .gaugeHistogram, .stateSet, nil: return nil
            }
        }
    }

    private static let acronyms: Set<Substring> = ["http", "grpc", "api", "db", "sql", "tls", "dns", "cpu", "gc", "ws"]

    /// `http_request_duration_seconds` as `HTTP request duration`.
    private static func title(_ name: String) -> String {
        let words = name.split(separator: "_").filter {
            !["total", "seconds", "bytes", "ratio", "celsius"].contains($0)
        }
        return words.map { acronyms.contains($0) ? $0.uppercased() : String($0) }.joined(separator: " ")
            .capitalisedFirst
    }
}
