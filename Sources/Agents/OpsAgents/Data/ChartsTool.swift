import AgentRuntime
import AnalysisKit
import JSON

/// Charts of the columns, as Vega-Lite specifications with the counted data inside.
struct ChartsTool: DataTool {
    let name: ToolName = "charts"
    let summary = "Draws a histogram or bars for the columns, as Vega-Lite specifications."

    private static let charts = 4
    private static let bars = 20

    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence {
        guard data.isOnlyTable else { return .nothingToDo(name) }
        var evidence = data.evidence(name)
        for column in data.table.columns where evidence.artifacts.count < Self.charts {
            try data.interrupt.check()
            guard let chart = histogram(column) ?? bars(column) else { continue }
            let name = "\(column.name.map { $0.isLetter || $0.isNumber ? String($0) : "-" }.joined()).vl.json"
            guard let bytes = try? AgentJSON.encode(chart),
                !evidence.artifacts.contains(where: { $0.name == name })
            else { continue }
            evidence.artifacts.append(
                Artifact(
                    name, mediaType: "application/vnd.vegalite.v5+json", content: String(decoding: bytes, as: UTF8.self)
                ))
        }
        evidence.headline =
            evidence.artifacts.isEmpty ? "" : "\(Grouped.many(evidence.artifacts.count, "chart")) created"
        return evidence
    }

    private func histogram(_ column: DataColumn) -> JSONValue? {
        guard column.kind == .number, let summary = column.summary, !summary.histogram.isEmpty else { return nil }
        let (least, width) = (summary.least, (summary.greatest - summary.least) / Double(NumberSummary.bins))
        let values = summary.histogram.enumerated().map { place, count -> JSONValue in
            let start = least + Double(place) * width
            return ["from": .number(start), "to": .number(start + width), "rows": .integer(Int64(count))]
        }
        return chart(
            column, values, mark: "bar",
            encoding: [
                "x": ["field": "from", "type": "quantitative", "bin": ["binned": true], "title": .string(column.name)],
                "x2": ["field": "to"],
                "y": ["field": "rows", "type": "quantitative"],
            ])
    }

    private func bars(_ column: DataColumn) -> JSONValue? {
        guard column.kind == .text || column.kind == .boolean else { return nil }
        guard (2...Self.bars).contains(column.distinct) else { return nil }
        let values = column.frequent.map { text, count -> JSONValue in
            ["value": .string(text.shortened(toBytes: 80)), "rows": .integer(Int64(count))]
        }
        return chart(
            column, values, mark: "bar",
            encoding: [
                "x": ["field": "rows", "type": "quantitative"],
                "y": ["field": "value", "type": "nominal", "sort": "-x", "title": .string(column.name)],
            ])
    }

    private func chart(_ column: DataColumn, _ values: [JSONValue], mark: String, encoding: JSONValue) -> JSONValue {
        [
            "$schema": "https://vega.github.io/schema/vega-lite/v5.json",
            "title": .string(column.name), "data": ["values": .array(values)], "mark": .string(mark),
            "encoding": encoding,
        ]
    }
}
