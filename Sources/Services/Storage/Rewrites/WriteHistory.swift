import Telemetry

/// Consecutively numbered items, and a period that contains their times.
struct WriteSpan: Sendable, Equatable {
    var numbers: Range<Int64>
    var period: ClosedRange<WallTime>
}

/// The items of one kind that PostgreSQL has acknowledged to one writer.
///
/// Its size is bounded: the numbers stay exact, and the periods become coarser with age.
struct WriteHistory: Sendable, Equatable {
    static let spanLimit = 32

    /// Sorted by number. Failed writes leave holes between them.
    var spans: [WriteSpan] = []

    mutating func add(_ span: WriteSpan) {
        let previous = spans.lastIndex { $0.numbers.lowerBound < span.numbers.lowerBound }
        spans.insert(span, at: previous.map { $0 + 1 } ?? 0)
        if spans.count > Self.spanLimit { shrink() }
    }

    /// The parts of the spans that are outside the given numbers.
    func spans(outside numbers: RangeSet<Int64>) -> [WriteSpan] {
        spans.flatMap { span in
            RangeSet(span.numbers).subtracting(numbers).ranges.map { WriteSpan(numbers: $0, period: span.period) }
        }
    }

    /// Merges two neighbours. Once holes separate half of the spans, it forgets the oldest span instead.
    private mutating func shrink() {
        let pairs = spans.indices.dropLast().filter { spans[$0].numbers.upperBound == spans[$0 + 1].numbers.lowerBound }
        guard pairs.count >= Self.spanLimit / 2,
            let first = pairs.min(by: { relativeSize(ofPairAt: $0) < relativeSize(ofPairAt: $1) })
        else {
            spans.removeFirst()
            return
        }
        let older = spans[first]
        let newer = spans.remove(at: first + 1)
        let start = min(older.period.lowerBound, newer.period.lowerBound)
        let end = max(older.period.upperBound, newer.period.upperBound)
        spans[first] = WriteSpan(numbers: older.numbers.lowerBound..<newer.numbers.upperBound, period: start...end)
    }

    /// The share of two neighbours in all items since their start.
    private func relativeSize(ofPairAt index: Int) -> Double {
        let start = spans[index].numbers.lowerBound
        let size = spans[index + 1].numbers.upperBound - start
        let sinceStart = spans[spans.count - 1].numbers.upperBound - start
        return Double(size) / Double(sinceStart)
    }
}
