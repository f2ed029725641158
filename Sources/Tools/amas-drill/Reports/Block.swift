/// A part of a report, which can be shown as text or as HTML.
enum Block {
    case heading(String)
    case paragraph(String)
    /// The first row names the columns.
    case table([[String]])
    case timeline(Timeline)

    var text: String {
        switch self {
        case .heading(let text): return "== \(text)"
        case .paragraph(let text): return text
        case .timeline(let timeline): return timeline.text
        case .table(let rows):
            let widths = (rows.first ?? []).indices.map { column in rows.map { $0[column].count }.max() ?? 0 }
            return rows.map { row in
                zip(row.dropLast(), widths).map { $0 + String(repeating: " ", count: $1 - $0.count + 2) }.joined()
                    + (row.last ?? "")
            }.joined(separator: "\n")
        }
    }

    var html: String {
        switch self {
        case .heading(let text): return "<h2>\(text.escapedForHTML)</h2>"
        case .paragraph(let text): return "<p>\(text.escapedForHTML)</p>"
        case .timeline(let timeline): return timeline.svg
        case .table(let rows):
            let lines = rows.enumerated().map { place, row in
                let tag = place == 0 ? "th" : "td"
                return "<tr>\(row.map { "<\(tag)>\($0.escapedForHTML)</\(tag)>" }.joined())</tr>"
            }
            return "<table>\(lines.joined(separator: "\n"))</table>"
        }
    }
}

extension [Block] {
    var text: String { map(\.text).joined(separator: "\n\n") }

    /// A page that needs no other file.
    func html(title: String) -> String {
        """
        <!DOCTYPE html>
        <html lang="en"><head><meta charset="utf-8"/><title>\(title.escapedForHTML)</title><style>
        body { font: 15px/1.5 system-ui, sans-serif; max-width: 64rem; margin: 2rem auto; padding: 0 1rem }
        p { white-space: pre-line }
        table { border-collapse: collapse; margin: 1rem 0; font-variant-numeric: tabular-nums }
        th, td { text-align: left; padding: .15rem 1.2rem .15rem 0; border-bottom: 1px solid #ddd }
        </style></head><body>
        \(map(\.html).joined(separator: "\n"))
        </body></html>
        """
    }
}

extension String {
    /// For the content of an element.
    var escapedForHTML: String {
        replacing("&", with: "&amp;").replacing("<", with: "&lt;").replacing(">", with: "&gt;")
    }
}
