import AnalysisKit

/// The words of a text, as far as they tell what it is about.
enum Words {
    private static let empty: Set<String> = [
        "a", "about", "after", "all", "also", "an", "and", "any", "are", "as", "at", "be", "because", "been", "but",
        "by", "can",
        "could", "did", "do", "does", "for", "from", "had", "has", "have", "how", "if", "in", "into", "is", "it", "its",
        "may",
        "more", "most", "much", "no", "not", "of", "on", "one", "only", "or", "other", "our", "should", "so", "some",
        "such",
        "than", "that", "the", "their", "them", "then", "there", "these", "they", "thi", "this", "those", "to", "up",
        "was", "we",
        "were", "what", "when", "where", "which", "who", "why", "will", "with", "would", "you", "your",
    ]

    /// In lower case, plurals as singulars, without those that every text has.
    static func of(_ text: String) -> [String] {
        text.lowercased().split { !$0.isLetter && !$0.isNumber }.compactMap { part in
            guard !empty.contains(String(part)) else { return nil }
            if part.count > 4, part.hasSuffix("ies") { return "\(part.dropLast(3))y" }
            if part.count > 3, part.hasSuffix("s"), !part.hasSuffix("ss"), !part.hasSuffix("us"), !part.hasSuffix("is")
            {
                return String(part.dropLast())
            }
            return String(part)
        }
    }

    /// What texts are ranked by: the stems of the words, followed by identifiers such as `flush_interval` as a whole.
    static func terms(_ text: String) -> [String] {
        let identifiers = text.utf8.split { !Ascii.isName($0) && $0 != UInt8(ascii: "-") }.compactMap { name -> String? in
            let parts = name.split { !Ascii.isLetter($0) && !Ascii.isDigit($0) && $0 < 128 }
            guard parts.count > 1 else { return nil }
            return parts.map { String(decoding: $0, as: UTF8.self).lowercased() }.joined(separator: "_")
        }
        return of(text).filter { !questionWords.contains($0) }.map { synonyms[$0] ?? stem($0) } + identifiers
    }

    private static let questionWords: Set<String> = ["i", "many", "my"]
    private static let synonyms = [
        "maximum": "max", "largest": "max", "highest": "max", "biggest": "max", "longest": "max", "minimum": "min",
        "smallest": "min", "lowest": "min", "shortest": "min",
    ]

    /// `close`, `closed` and `closing` have one stem, as do `stop` and `stopped`.
    private static func stem(_ word: String) -> String {
        let suffix = ["ing", "ed", "e"].first { word.hasSuffix($0) && word.utf8.count >= $0.utf8.count + 3 }
        var stem = word.dropLast(suffix?.count ?? 0)
        if stem.utf8.count > 3, stem.last == stem.dropLast().last, stem.last?.isLetter == true { stem.removeLast() }
        return String(stem)
    }

    /// A text in sentences. Each line ends one.
    static func sentences(_ text: String) -> [String] {
        text.split(separator: "\n").flatMap { line -> [String] in
            var sentences: [String] = []
            var sentence = ""
            let words = line.split(separator: " ")
            for (place, word) in words.enumerated() {
                sentence += sentence.isEmpty ? String(word) : " \(word)"
                guard place + 1 < words.count, ends(word, before: words[place + 1]) else { continue }
                sentences.append(sentence)
                sentence = ""
            }
            return sentences + (sentence.isEmpty ? [] : [sentence])
        }
    }

    private static let abbreviations: Set<String> = [
        "approx.", "ca.", "cf.", "dr.", "e.g.", "eq.", "etc.", "fig.", "i.e.", "mr.", "mrs.", "ms.", "no.", "p.", "pp.",
        "prof.",
        "sec.", "st.", "vol.", "vs.",
    ]

    private static func ends(_ word: Substring, before next: Substring) -> Bool {
        let bare = word.reversed().drop { "\"')]”’»".contains($0) }
        guard let sign = bare.first, ".!?".contains(sign), let first = next.first(where: { $0.isLetter || $0.isNumber })
        else {
            return false
        }
        if sign != "." { return true }
        // `J. Smith`
        let isInitial = word.count == 2 && word.first?.isUppercase ?? false
        return !isInitial && !abbreviations.contains(word.lowercased()) && !first.isLowercase
    }
}
