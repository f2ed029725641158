import AnalysisKit

/// Separated values as programs write them, made into what the parser takes.
enum SeparatedText {
    private enum Place {
        case start
        case plain
        case quoted
        case closed
    }

    /// Doubles each quotation mark in the midst of a field that has none around it, as in `5" pipe`: the parser would refuse the
    /// whole text for it.
    static func withInnerMarksDoubled(_ text: [UInt8], delimiter: UInt8) -> [UInt8] {
        guard text.contains(Ascii.quote) else { return text }
        var (place, doubled) = (Place.start, [UInt8]())
        doubled.reserveCapacity(text.count)
        for byte in text {
            doubled.append(byte)
            switch (place, byte) {
            case (.quoted, Ascii.quote): place = .closed
            case (.quoted, _): break
            case (.closed, Ascii.quote): place = .quoted
            case (_, delimiter), (_, Ascii.newline), (_, Ascii.carriageReturn): place = .start
            case (.start, Ascii.quote): place = .quoted
            case (.plain, Ascii.quote): doubled.append(byte)
            case (.start, _): if !Ascii.isSpace(byte) { place = .plain }
            case (.plain, _), (.closed, _): break
            }
        }
        return doubled
    }
}
