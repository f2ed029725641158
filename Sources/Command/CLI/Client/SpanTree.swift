import JSON

/// The spans of a trace as a waterfall: each under its parent, in the order in which they began.
struct SpanTree {
    private struct Span {
        var id, parent, name, node: String
        /// Milliseconds since 1970.
        var start, end: Double
        var attributes: [String: String]
    }

    /// Who has answered, with spans or without.
    private(set) var nodes: Set<String> = []
    private var spans: [Span] = []
    private static let barColumns = 24.0
    private static let shownAttributes = [
        ("http.response.status_code", ""), ("amas.command", ""), ("amas.raft.index", "index "),
        ("amas.task.attempt", "attempt "), ("gen_ai.provider.name", ""), ("db.system.name", ""),
        ("amas.attempt", "attempt "), ("amas.worker", "worker "), ("amas.outcome", ""), ("error.type", "ERROR "),
    ]

    /// - Parameter resources: `resourceSpans` of OTLP/JSON. A span that comes twice counts once.
    init(_ resources: [JSONValue]) {
        var seen: Set<String> = [""]
        for resource in resources {
            let node = Self.attributes(of: resource["resource"])["service.instance.id"] ?? ""
            nodes.insert(node)
            for span in (resource["scopeSpans"]?.arrayValue ?? []).flatMap({ $0["spans"]?.arrayValue ?? [] }) {
                func text(_ name: String) -> String { span[name]?.stringValue ?? "" }
                func time(_ name: String) -> Double { Double(UInt64(text(name)) ?? 0) / 1e6 }
                guard seen.insert(text("spanId")).inserted else { continue }
                spans.append(
                    Span(
                        id: text("spanId"), parent: text("parentSpanId"), name: text("name"), node: node,
                        start: time("startTimeUnixNano"), end: max(time("startTimeUnixNano"), time("endTimeUnixNano")),
                        attributes: Self.attributes(of: span)))
            }
        }
        spans.sort { ($0.start, $0.node) < ($1.start, $1.node) }
    }

    var isEmpty: Bool { spans.isEmpty }

    var text: String {
        let (ids, children) = (Set(spans.map(\.id)), Dictionary(grouping: spans, by: \.parent))
        let whole = (spans.first?.start ?? 0)...(spans.map(\.end).max() ?? 0)
        func rows(_ span: Span, depth: Int) -> [[String]] {
            [row(span, depth: depth, in: whole)] + (children[span.id] ?? []).flatMap { rows($0, depth: depth + 1) }
        }
        // The parent of some is the caller's, or was on a node that has died.
        let roots = spans.filter { !ids.contains($0.parent) }
        return Terminal.table([["SPAN", "NODE", "AT MS", "TOOK MS"]] + roots.flatMap { rows($0, depth: 0) })
    }

    private func row(_ span: Span, depth: Int, in whole: ClosedRange<Double>) -> [String] {
        let (offset, length) = (span.start - whole.lowerBound, span.end - span.start)
        let scale = Self.barColumns / max(whole.upperBound - whole.lowerBound, 0.001)
        let bar =
            String(repeating: " ", count: Int(offset * scale))
            + String(repeating: "━", count: max(1, Int(length * scale)))
        let details = Self.shownAttributes.compactMap { key, label in span.attributes[key].map { label + $0 } }
        return [
            String(repeating: "  ", count: depth) + span.name, span.node, Terminal.figure(offset),
            Terminal.figure(length),
            bar, details.joined(separator: ", "),
        ]
    }

    private static func attributes(of owner: JSONValue?) -> [String: String] {
        (owner?["attributes"]?.arrayValue ?? []).reduce(into: [:]) { all, pair in
            all[TaskPrinting.plain(pair["key"])] = TaskPrinting.plain(pair["value"]?.objectValue?.first?.value)
        }
    }
}
