import AnalysisKit

/// The space-separated values of a line, each optionally quoted and named: `12 "a b" rt=0.1 path="/a"`.
struct LogTokens {
    private let line: Bytes
    private var index: Int

    init(_ line: Bytes, from start: Int = 0) {
        self.line = line
        index = start
    }

    /// The name is empty for a value without one.
    mutating func next() -> (name: Bytes, value: Bytes)? {
        while index < line.count, line[index] <= Ascii.space { index &+= 1 }
        guard index < line.count else { return nil }
        var (name, start) = (Bytes.none, index)
        if Ascii.isLetter(line[index]) {
            while Ascii.isName(line.at(index)) || line.at(index) == "-" || line.at(index) == "." { index &+= 1 }
            if line.at(index) == "=" || (line.at(index) == ":" && line.at(index &+ 1) != "/") {
                name = line.part(start, index)
                index &+= line.has(": ", at: index) ? 2 : 1
                start = index
            }
        }
        if index == start, line.at(index) == "\"" {
            var end = line.position(of: Ascii.quote, from: index &+ 1)
            while let found = end, line[found &- 1] == "\\" { end = line.position(of: Ascii.quote, from: found &+ 1) }
            index = (end ?? line.count) &+ 1
            return (name, line.part(start &+ 1, index &- 1))
        }
        while true {
            while index < line.count, line[index] > Ascii.space { index &+= 1 }
            // nginx joins the values of several upstream servers with ", " and " : ".
            if line.has(", ", at: index &- 1), Ascii.isDigit(line.at(index &+ 1)) {
                index &+= 1
            } else if line.has(" : ", at: index) {
                index &+= 3
            } else if line.has(" ms", at: index), line.at(index &+ 3) <= Ascii.space {
                index &+= 3
            } else {
                return (name, line.part(start, index > start && line[index &- 1] == "," ? index &- 1 : index))
            }
        }
    }
}
