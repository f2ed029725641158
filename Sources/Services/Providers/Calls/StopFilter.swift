/// Applies stop sequences to a response whose provider rejects them. The result does not depend on how the text is split.
struct StopFilter: Sendable {
    private let stops: [[UInt8]]
    /// The end of the text so far, which may be the beginning of a stop sequence.
    private var held: [UInt8] = []
    private(set) var hasStopped: Bool = false

    init(_ stops: [String]) {
        self.stops = stops.map { Array($0.utf8) }.sorted { $0.count > $1.count }
    }

    mutating func filter(_ events: [ChatEvent]) -> [ChatEvent] {
        guard !stops.isEmpty else { return events }
        var passed: [ChatEvent] = []
        for event in events {
            switch event {
            case .model, .usage, .original: passed.append(event)
            case _ where hasStopped: break
            case .text(let text):
                passed += release(upTo: scan(text))
                if hasStopped { passed.append(.finish(.stop)) }
            case .reasoning: passed.append(event)
            case .toolCall, .refusal, .finish: passed += flush() + [event]
            }
        }
        return passed
    }

    mutating func flush() -> [ChatEvent] { hasStopped ? [] : release(upTo: held.count) }

    /// Returns how many held bytes are certain to precede any stop sequence.
    private mutating func scan(_ text: String) -> Int {
        for byte in text.utf8 {
            held.append(byte)
            guard let stop = stops.first(where: { held.suffix($0.count).elementsEqual($0) }) else { continue }
            hasStopped = true
            return held.count - stop.count
        }
        let first = max(0, held.count - stops[0].count)
        return (first..<held.count).first { start in stops.contains { $0.starts(with: held[start...]) } } ?? held.count
    }

    private mutating func release(upTo end: Int) -> [ChatEvent] {
        defer { held.removeFirst(end) }
        return end == 0 ? [] : [.text(String(decoding: held[..<end], as: UTF8.self))]
    }
}

extension ChatCompletion {
    /// The response up to the first of these stop sequences.
    func cut(at stops: [String]) -> ChatCompletion {
        guard !stops.isEmpty else { return self }
        var (filter, completion) = (StopFilter(stops), ChatCompletion())
        for event in filter.filter(events) { completion.append(event) }
        return completion
    }
}
