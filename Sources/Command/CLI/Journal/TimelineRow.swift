/// One event of a task's timeline: a headline after its time, and indented details below it.
struct TimelineRow {
    var time: String
    var what: String
    var details: [String] = []
    /// Differs between the rows of one journal, and stays the same when the journal is read again.
    var id = ""

    /// Line breaks in what users wrote are removed or indented, so that their text cannot pass for another row.
    func text(timeWidth: Int) -> String {
        let padding = String(repeating: " ", count: max(0, timeWidth - time.count))
        let headline = what.split(whereSeparator: \.isNewline).joined(separator: " ")
        let indent = String(repeating: " ", count: timeWidth + 4)
        var lines = ["\(time)\(padding)  \(headline)"]
        for detail in details {
            lines += detail.split(whereSeparator: \.isNewline).map { indent + String($0) }
        }
        return lines.joined(separator: "\n")
    }

    /// Rows with the same time keep their order. RFC 3339 times in UTC sort as text.
    static func sorted(_ rows: [TimelineRow]) -> [TimelineRow] {
        rows.enumerated().sorted { ($0.element.time, $0.offset) < ($1.element.time, $1.offset) }.map(\.element)
    }
}
