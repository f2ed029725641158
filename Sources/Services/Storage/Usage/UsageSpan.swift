/// The lengths of the rollups' buckets in seconds. Each divides the next, and all buckets count from 1970.
enum UsageSpan: Int64, CaseIterable {
    case minute = 60
    case hour = 3_600
    case sixHours = 21_600
    case day = 86_400
    case eightDays = 691_200

    var microseconds: Int64 { rawValue * 1_000_000 }

    func start(containing time: Int64) -> Int64 { time - time % microseconds }

    /// Splits a range of microseconds into the longest whole buckets, up to this span. The parts without a span are
    /// shorter than a minute, and are read from the calls themselves.
    func cover(_ range: Range<Int64>) -> [(span: UsageSpan?, range: Range<Int64>)] {
        func finer(_ part: Range<Int64>) -> [(span: UsageSpan?, range: Range<Int64>)] {
            if part.isEmpty { return [] }
            return Self.allCases.last { $0.rawValue < rawValue }?.cover(part) ?? [(nil, part)]
        }
        let first = start(containing: range.lowerBound + microseconds - 1)
        let end = start(containing: range.upperBound)
        guard first < end else { return finer(range) }
        return finer(range.lowerBound..<first) + [(self, first..<end)] + finer(end..<range.upperBound)
    }
}
