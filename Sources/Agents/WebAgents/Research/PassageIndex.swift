import Glibc

/// Ranks texts by a question: Okapi BM25 with the usual k₁ = 1.2 and b = 0.75 (Robertson and Zaragoza 2009).
struct PassageIndex: Sendable {
    private let counts: [[String: Int]]
    private let lengths: [Int]
    private let meanLength: Double
    /// In how many texts a word stands.
    private let spread: [String: Int]

    init(_ texts: [String]) {
        let words = texts.map(Words.terms)
        counts = words.map { words in words.reduce(into: [:]) { $0[$1, default: 0] += 1 } }
        lengths = words.map(\.count)
        meanLength = max(1, Double(lengths.reduce(0, +)) / Double(max(1, texts.count)))
        spread = counts.reduce(into: [:]) { spread, counts in
            for word in counts.keys { spread[word, default: 0] += 1 }
        }
    }

    /// A score for each text; 0 where none of the words stands in it.
    func scores(_ question: Set<String>) -> [Double] {
        // In the same order each time, as sums of fractions depend on it.
        let words = question.sorted()
        return counts.indices.map { text in
            words.reduce(0) { score, word in
                guard let count = counts[text][word].map(Double.init) else { return score }
                let length = 0.25 + 0.75 * Double(lengths[text]) / meanLength
                return score + weight(word) * count * 2.2 / (count + 1.2 * length)
            }
        }
    }

    /// Rare words tell more.
    func weight(_ word: String) -> Double {
        let (all, having) = (Double(counts.count), Double(spread[word] ?? 0))
        return log(1 + (all - having + 0.5) / (having + 0.5))
    }

    /// The words that these texts are about: in many of them, and not in all.
    func topics(_ limit: Int) -> Set<String> {
        let ranked = spread.map { (word: $0.key, value: Double($0.value) * weight($0.key)) }
            .sorted { ($0.value, $1.word) > ($1.value, $0.word) }
        return Set(ranked.prefix(limit).map(\.word))
    }
}
