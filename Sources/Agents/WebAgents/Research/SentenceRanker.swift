/// Estimates how well a sentence answers a question, given the headings and the passage around it.
struct SentenceRanker {
    /// Each term with its share of the question, in a fixed order so that sums are reproducible.
    private let weights: [(term: String, share: Double)]
    private let terms: Set<String>
    private let pairs: Set<String>
    private let wantsQuantity: Bool

    private static let quantityPhrases = [
        "how many", "how much", "how long", "how large", "how big", "how often", "how old", "when was", "when did",
        "default", "maximum", "minimum", "largest", "smallest", "limit ", "version", " port", " size", " year",
    ]
    private static let numberWords: Set<String> = [
        "zero", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve", "fifteen",
        "twenty", "thirty", "forty", "fifty", "sixty", "ninety", "hundred", "thousand", "million", "unlimited",
    ]

    init(question: String, terms: Set<String>, index: PassageIndex) {
        let sorted = terms.sorted()
        let total = sorted.map(index.weight).reduce(0, +)
        weights = sorted.map { ($0, index.weight($0) / total) }
        self.terms = terms
        pairs = Self.pairs(Words.terms(question))
        wantsQuantity = Self.quantityPhrases.contains { question.lowercased().contains($0) }
    }

    /// The terms around the sentences of one passage.
    struct Context {
        let heading: Set<String>
        let outerHeadings: Set<String>
        let passage: Set<String>

        init(_ passage: ReadablePage.Passage) {
            heading = Set(Words.terms(passage.headings.last ?? ""))
            outerHeadings = Set(passage.headings.dropLast().flatMap(Words.terms))
            self.passage = Set(Words.terms(passage.text))
        }
    }

    /// Zero if neither the sentence nor its heading has a term of the question.
    func score(_ sentence: String, in context: Context) -> Double {
        let words = Words.terms(sentence)
        guard !terms.isDisjoint(with: words) || !terms.isDisjoint(with: context.heading) else { return 0 }
        var score = 0.0
        for (term, share) in weights {
            // A heading names the subject of its sentences, which therefore need not repeat it.
            if context.heading.contains(term) {
                score += share * (words.contains(term) ? 1.05 : 1)
            } else if words.contains(term) {
                score += share
            } else if context.outerHeadings.contains(term) {
                score += share * 0.6
            } else if context.passage.contains(term) {
                score += share * 0.35
            }
        }
        let headingShare = Double(context.heading.intersection(terms).count) / Double(max(1, context.heading.count))
        let pairShare = Double(pairs.intersection(Self.pairs(words)).count) / Double(max(1, pairs.count))
        score *= 1 + 0.2 * headingShare + 0.1 * pairShare
        if wantsQuantity, !Self.numbers(in: sentence).isSubset(of: terms) { score *= 1.25 }
        // These announce or repeat the question.
        let isLeadIn = sentence.hasSuffix("?") || sentence.hasPrefix("See ") || sentence.hasPrefix("The following")
        if isLeadIn || terms.isSuperset(of: words) { score *= 0.6 }
        return sentence.hasSuffix(":") ? score * 0.9 : score
    }

    static func numbers(in sentence: String) -> Set<String> {
        Set(Words.of(sentence).filter { $0.first?.isNumber == true || numberWords.contains($0) })
    }

    private static func pairs(_ words: [String]) -> Set<String> {
        Set(zip(words, words.dropFirst()).map { "\($0) \($1)" })
    }
}
