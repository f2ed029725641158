import Testing

@testable import Access

@Suite("Precision and recall of the PII detector")
struct PIIEvaluationTests {
    /// How often a kind was found rightly, wrongly, and not at all.
    struct Score {
        var (hits, falseAlarms, misses) = (0, 0, 0)

        var precision: Double { hits + falseAlarms == 0 ? 1 : Double(hits) / Double(hits + falseAlarms) }
        var recall: Double { hits + misses == 0 ? 1 : Double(hits) / Double(hits + misses) }
    }

    private static let textsPerTemplate = 200
    private static let withChecksum: [PIIKind] = [.creditCard, .iban, .cryptoAddress]

    /// A finding counts only if its kind and both its ends are right.
    static func scores(_ templates: [String], seed: UInt64, report: (LabelledText, Set<PIILabel>) -> Void = { _, _ in })
        -> [PIIKind: Score]
    {
        var samples = PIISamples(seed: seed)
        var scores = Dictionary(uniqueKeysWithValues: PIIKind.allCases.map { ($0, Score()) })
        for template in templates {
            for _ in 0..<textsPerTemplate {
                let labelled = samples.fill(template)
                let found = Set(
                    PIIDetector.findings(in: labelled.text).filter { $0.score >= PIIDetector.leastScore }
                        .map { PIILabel(kind: $0.kind, range: $0.range) })
                let expected = Set(labelled.expected)
                for label in found { scores[label.kind]?.hits += expected.contains(label) ? 1 : 0 }
                for label in found.subtracting(expected) { scores[label.kind]?.falseAlarms += 1 }
                for label in expected.subtracting(found) { scores[label.kind]?.misses += 1 }
                if found != expected { report(labelled, found) }
            }
        }
        return scores
    }

    @Test("no text is judged whose template the detector was made with")
    func split() {
        #expect(Set(PIITemplates.tuning).isDisjoint(with: PIITemplates.heldOut))
    }

    @Test("on texts that it was not made with")
    func heldOut() {
        let scores = Self.scores(PIITemplates.heldOut, seed: 2)
        for kind in PIIKind.allCases {
            guard let score = scores[kind] else { continue }
            func percent(_ share: Double) -> String { "\(Int(share * 1000) / 10).\(Int(share * 1000) % 10) %" }
            print(
                "PII \(kind.rawValue): recall \(percent(score.recall)), precision \(percent(score.precision)),",
                "of \(score.hits + score.misses)")
            let isStrict = Self.withChecksum.contains(kind)
            #expect(score.recall >= (isStrict ? 0.98 : 0.95), "\(kind)")
            #expect(score.precision >= (isStrict ? 0.95 : 0.9), "\(kind)")
            #expect(score.hits > 0, "\(kind) is in no template")
        }
    }
}
