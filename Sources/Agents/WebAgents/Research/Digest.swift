import AgentRuntime
import AnalysisKit

/// A summary made of sentences of the sources, each with the page and the passage it was taken from.
struct Digest: Sendable {
    struct Quote: Sendable {
        var sentence: String
        /// The two nearest headings above it.
        var section: String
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
    /// Shorter sentences and code are quoted only in answer to a question, and rank lower.
    private static let fewestWords = 5
    private static let quoteBytes = 500

    init(
        of sources: [ReadablePage], question: String, limits: Limits, _ interrupt: Interrupt
    ) throws(AgentError) {
        (self.sources, self.question) = (sources, question)
        let passages = sources.enumerated().flatMap { source, page in
            page.passages.indices.map { (source: source, passage: $0) }
        }
        // A heading belongs to what stands below it.
        let index = PassageIndex(passages.map { sources[$0.source].passages[$0.passage].textWithHeadings })
        let asked = Set(Words.terms(question))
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
        let ranker = SentenceRanker(question: question, terms: wanted, index: index)
        var candidates: [(quote: Quote, score: Double)] = []
        for (place, score) in zip(passages, scores).sorted(by: { $0.1 > $1.1 }).prefix(limits.web.rankedPassages)
        where score > 0 {
            try interrupt.check()
            let passage = sources[place.source].passages[place.passage]
            let context = SentenceRanker.Context(passage)
            let section = passage.headings.suffix(2).joined(separator: " › ")
            for (sentence, weight) in passage.blocks.flatMap(Self.sentences) where weight == 1 || !asked.isEmpty {
                let quote = Quote(
                    sentence: sentence.shortened(toBytes: Self.quoteBytes), section: section, source: place.source + 1,
                    passage: place.passage + 1)
                // A sentence counts more in a passage that is about the question as a whole.
                let relevance = (asked.isEmpty ? 1 : 3) + score / best
                candidates.append((quote, ranker.score(quote.sentence, in: context) * weight * relevance))
            }
        }
        let ranked = candidates.filter { $0.score > 0 }.sorted { $0.score > $1.score }.map(\.quote)
        quotes = Self.distinct(ranked, limit: limits.web.quotedSentences)
    }

    /// The quotable parts of a block, each with a weight of at most 1.
    private static func sentences(of block: TextBlock) -> [(text: String, weight: Double)] {
        switch block.kind {
        case .code:
            return [(block.text, 0.6)]
        case .row:
            guard block.text.utf8.count > quoteBytes else { return [(block.text, 1)] }
            // Each part of a long row repeats the first cell, which names its subject.
            let subject = String(block.text.prefix { $0 != ";" }).shortened(toBytes: 80)
            return Words.sentences(block.text).enumerated().map { ($0 == 0 ? $1 : "\(subject); … \($1)", 1) }
        case .prose:
            return Words.sentences(block.text).map { sentence in
                (sentence, sentence.split(separator: " ").count < fewestWords || isCode(sentence) ? 0.9 : 1)
            }
        }
    }

    /// Drops sentences that repeat a better one, and keeps at most two of each passage.
    private static func distinct(_ ranked: [Quote], limit: Int) -> [Quote] {
        var chosen: [(quote: Quote, words: Set<String>)] = []
        for quote in ranked where chosen.count < limit {
            let words = Set(Words.of(quote.sentence))
            let numbers = SentenceRanker.numbers(in: quote.sentence)
            let isKnown = chosen.contains {
                2 * $0.words.intersection(words).count > words.count && numbers.isSubset(of: $0.words)
            }
            let fromPassage = chosen.count { $0.quote.source == quote.source && $0.quote.passage == quote.passage }
            if !isKnown, fromPassage < 2 { chosen.append((quote, words)) }
        }
        return chosen.map(\.quote)
    }

    /// Examples between the sentences of a manual.
    private static func isCode(_ sentence: String) -> Bool {
        50 * sentence.utf8.count { "{};=<>*".utf8.contains($0) } > sentence.utf8.count
    }

    func table(_ limits: Limits) -> EvidenceTable {
        EvidenceTable(
            title: question.isEmpty
                ? "What the sources say" : "What the sources say to: \(question.shortened(toBytes: 200))",
            columns: [.init("Sentence"), .init("Section"), .init("Source")],
            rows: quotes.map { [$0.sentence, $0.section, $0.citation] }, limit: limits.tableRows)
    }

    func sourceTable(_ limits: Limits) -> EvidenceTable {
        EvidenceTable(
            title: "Sources", columns: [.init("Number", isNumber: true), .init("Title"), .init("Address")],
            rows: cited.map { ["\($0)", sources[$0 - 1].title, sources[$0 - 1].address] }, limit: limits.tableRows)
    }

    private var cited: [Int] { Set(quotes.map(\.source)).sorted() }

    var markdown: String {
        let title = question.isEmpty ? "Summary" : SafeMarkdown.text(question)
        let lines = quotes.map { quote in
            let section = quote.section.isEmpty ? "" : " — \(SafeMarkdown.text(quote.section))"
            return "- \(SafeMarkdown.text(quote.sentence))\(section) (\(quote.citation))"
        }
        let places = cited.map {
            "- \($0): \(SafeMarkdown.text(sources[$0 - 1].title)), \(SafeMarkdown.code(sources[$0 - 1].address))"
        }
        return "# \(title)\n\n\(lines.joined(separator: "\n"))\n\n## Sources\n\n\(places.joined(separator: "\n"))\n"
    }
}
