import AgentRuntime
import AnalysisKit

/// A summary made of sentences of the sources, each with the page and the passage it was taken from.
struct Digest: Sendable {
    struct Quote: Sendable {
        var sentence: String
        /// Both from 1.
        var source: Int
        var passage: Int

        /// `2, passage 5`
        var citation: String { "\(source), passage \(passage)" }
    }

    let question: String
    /// The best first.
    let quotes: [Quote]
    let sources: [ReadablePage]

    /// Words that stand for the topic where nobody asked a question.
    private static let topics = 12
    /// Fewer words say nothing, more are no sentence.
    private static let words = 5...80

    init(
        of sources: [ReadablePage], question: String, limits: Limits, _ interrupt: Interrupt
    ) throws(AgentError) {
        (self.sources, self.question) = (sources, question)
        let passages = sources.enumerated().flatMap { source, page in
            page.passages.indices.map { (source: source, passage: $0) }
        }
        // A heading belongs to what stands below it.
        let index = PassageIndex(
            passages.map { place in
                let passage = sources[place.source].passages[place.passage]
                return "\(passage.heading)\n\(passage.text)"
            })
        let asked = Set(Words.of(question))
        let wanted = asked.isEmpty ? index.topics(Self.topics) : asked
        var scores = index.scores(wanted)
        if asked.isEmpty {
            // Who sums up a page begins with its beginning.
            for place in passages.indices { scores[place] /= 1 + Double(passages[place].passage) / 10 }
        }
        guard let best = scores.max(), best > 0 else {
            quotes = []
            return
        }
        try interrupt.check()
        var candidates: [(quote: Quote, relevance: Double)] = []
        for (place, score) in zip(passages, scores).sorted(by: { $0.1 > $1.1 }).prefix(limits.web.rankedPassages)
        where score > 0 {
            for sentence in Words.sentences(sources[place.source].passages[place.passage].text)
            where Self.words.contains(sentence.split(separator: " ").count) && !Self.isCode(sentence) {
                let quote = Quote(
                    sentence: sentence.shortened(toBytes: 500), source: place.source + 1, passage: place.passage + 1)
                candidates.append((quote, score / best))
            }
        }
        try interrupt.check()
        let ranks = PassageIndex(candidates.map(\.quote.sentence)).scores(wanted)
        // A sentence counts more in a passage that is about the question as a whole.
        let order = candidates.indices.filter { ranks[$0] > 0 }.sorted { left, right in
            let (first, second) = (
                ranks[left] * (1 + candidates[left].relevance), ranks[right] * (1 + candidates[right].relevance)
            )
            return first != second ? first > second : left < right
        }
        var chosen: [(quote: Quote, words: Set<String>)] = []
        for place in order where chosen.count < limits.web.quotedSentences {
            let quote = candidates[place].quote
            let words = Set(Words.of(quote.sentence))
            // The same in other words is no news, and a third sentence of one passage leaves no room for other passages.
            let isKnown = chosen.contains { 2 * $0.words.intersection(words).count > min($0.words.count, words.count) }
            let fromPassage = chosen.count { $0.quote.source == quote.source && $0.quote.passage == quote.passage }
            if !isKnown, fromPassage < 2 { chosen.append((quote, words)) }
        }
        quotes = chosen.map(\.quote)
    }

    /// Examples between the sentences of a manual.
    private static func isCode(_ sentence: String) -> Bool {
        50 * sentence.utf8.count { "{};=<>*".utf8.contains($0) } > sentence.utf8.count
    }

    func table(_ limits: Limits) -> EvidenceTable {
        EvidenceTable(
            title: question.isEmpty
                ? "What the sources say" : "What the sources say to: \(question.shortened(toBytes: 200))",
            columns: [.init("Sentence"), .init("Source")], rows: quotes.map { [$0.sentence, $0.citation] },
            limit: limits.tableRows)
    }

    func sourceTable(_ limits: Limits) -> EvidenceTable {
        EvidenceTable(
            title: "Sources", columns: [.init("Number", isNumber: true), .init("Title"), .init("Address")],
            rows: cited.map { ["\($0)", sources[$0 - 1].title, sources[$0 - 1].address] }, limit: limits.tableRows)
    }

    private var cited: [Int] { Set(quotes.map(\.source)).sorted() }

    var markdown: String {
        let title = question.isEmpty ? "Summary" : SafeMarkdown.text(question)
        let lines = quotes.map { "- \(SafeMarkdown.text($0.sentence)) (\($0.citation))" }
        let places = cited.map {
            "- \($0): \(SafeMarkdown.text(sources[$0 - 1].title)), \(SafeMarkdown.code(sources[$0 - 1].address))"
        }
        return "# \(title)\n\n\(lines.joined(separator: "\n"))\n\n## Sources\n\n\(places.joined(separator: "\n"))\n"
    }
}
