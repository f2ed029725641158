import AnalysisKit

/// An HTML table as rows that can be quoted alone: `Item: consumers; Limit: 640`.
struct PageTable {
    private(set) var rows: [String] = []

    private static let mostColumns = 64
    /// Bounds the column names and spanning cells, which are repeated in many rows.
    private static let repeatedBytes = 80
    private static let mostSpannedRows = 100
    /// A longer cell is taken for a column of the page's layout.
    private static let cellBytes = 1_500

    /// Nil for a table that lays out a page.
    init?(_ table: MarkupElement) {
        let structure = PageReader.headings + ["table"]
        guard table.elements.allSatisfy({ part in part.first { structure.contains($0.name) } == nil }) else {
            return nil
        }
        var columns: [String] = []
        var followsHeader = false
        var spanning: [Int: (text: String, rows: Int)] = [:]
        for part in table.elements {
            for row in part.name == "tr" ? [part] : part.elements("tr") {
                let cells = row.elements.filter { $0.name == "td" || $0.name == "th" }
                guard !cells.isEmpty else { continue }
                let isHeader = part.name == "thead" || (cells.count > 1 && Self.isHeader(cells))
                let texts = Self.texts(of: cells, spanning: &spanning)
                if isHeader {
                    let above = followsHeader && columns.count == texts.count ? columns : texts
                    columns = zip(above, texts).map { upper, lower in
                        (upper == lower ? lower : "\(upper) \(lower)").shortened(toBytes: Self.repeatedBytes)
                    }
                } else if columns.isEmpty, texts.contains(where: { $0.utf8.count > Self.cellBytes }) {
                    return nil
                } else {
                    let isTitle = cells.count == 1 && cells[0].attributes["colspan"] != nil
                    rows.append(isTitle ? PageReader.text(of: cells[0]) : Self.row(texts, columns: columns))
                }
                followsHeader = isHeader
            }
        }
        if rows.isEmpty { return nil }
    }

    static func row(_ cells: [String], columns: [String]) -> String {
        cells.enumerated().filter { !$0.element.isEmpty }.map { index, cell in
            let name = index < columns.count ? columns[index].shortened(toBytes: repeatedBytes) : ""
            return name.isEmpty ? cell : "\(name): \(cell)"
        }.joined(separator: "; ")
    }

    /// The corner of a table with row headers is often an empty `td`.
    private static func isHeader(_ cells: [MarkupElement]) -> Bool {
        cells.dropFirst().allSatisfy { $0.name == "th" } && (cells[0].name == "th" || cells[0].text.isEmpty)
    }

    /// The text in each column of a row, including the cells that reach into it from above or from the left.
    private static func texts(of cells: [MarkupElement], spanning: inout [Int: (text: String, rows: Int)]) -> [String] {
        var texts: [String] = []
        var rest = cells[...]
        while texts.count < mostColumns {
            if let above = spanning[texts.count], above.rows > 0 {
                spanning[texts.count] = (above.text, above.rows - 1)
                texts.append(above.text)
                continue
            }
            guard let cell = rest.popFirst() else { break }
            func span(_ name: String, atMost limit: Int) -> Int {
                min(limit, max(1, Int(cell.attributes[name] ?? "") ?? 1))
            }
            let text = PageReader.text(of: cell)
            let repeated = text.shortened(toBytes: repeatedBytes)
            for column in 0..<span("colspan", atMost: mostColumns) {
                spanning[texts.count] = (repeated, span("rowspan", atMost: mostSpannedRows) - 1)
                texts.append(column == 0 ? text : repeated)
            }
        }
        return texts
    }
}
