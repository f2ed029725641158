import AnalysisKit

extension CodeView {
    /// The text of neighbouring tokens on one line: without comments, one blank for any gap.
    func text(_ range: Range<Int>) -> String {
        var text = ""
        for position in range.clamped(to: 0..<count) {
            if position > range.lowerBound, spaceBefore(position) { text += " " }
            text += self.text(position)
        }
        return text
    }

    /// The position behind a bracket's partner; for any other token the next one. Never beyond `end`.
    func skip(_ position: Int, before end: Int) -> Int {
        guard let partner = partner(position), partner > position else { return min(end, position + 1) }
        return min(end, partner + 1)
    }

    /// The first of some signs at the level of `start`: what stands in brackets is passed by, unless the bracket is
    /// looked for itself.
    func first(_ wanted: [Symbol], from start: Int, before end: Int) -> Int? {
        var position = start
        while position < end {
            if wanted.contains(symbol(position)) { return position }
            position = skip(position, before: end)
        }
        return nil
    }

    /// The position behind `<…>`, if it begins here. What has no end is no list of types.
    func skipAngles(_ position: Int, before end: Int) -> Int {
        guard symbol(position) == .less else { return position }
        var depth = 0
        var next = position
        while next < end {
            switch symbol(next) {
            case .less: depth += 1
            case .greater: depth -= 1
            case .semicolon: return position
            default: break
            }
            next = skip(next, before: end)
            if depth == 0 { return next }
        }
        return position
    }

    /// The parts between the commas of a bracketed list; commas in brackets and, for lists of types, between `<` and
    /// `>` do not count.
    func parts(of open: Int, hasAngles: Bool = true) -> [Range<Int>] {
        guard let close = partner(open), close > open else { return [] }
        var parts: [Range<Int>] = []
        var start = open + 1
        var position = start
        var angles = 0
        while position < close {
            switch symbol(position) {
            case .less where hasAngles: angles += 1
            case .greater where hasAngles: angles = max(0, angles - 1)
            case .comma where angles == 0:
                parts.append(start..<position)
                start = position + 1
            default: break
            }
            position = skip(position, before: close)
        }
        if start < close { parts.append(start..<close) }
        return parts
    }

    /// The indentation of the line a token stands on; a tab counts as eight.
    func indentation(_ position: Int) -> Int {
        var column = 0
        for byte in file.lineBytes(line(position)) {
            if byte == Ascii.space { column += 1 } else if byte == 9 { column += 8 } else { break }
        }
        return column
    }
}
