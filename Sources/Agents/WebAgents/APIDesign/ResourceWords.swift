import AnalysisKit

/// English names of things, as far as the names of resources need it.
enum ResourceWords {
    /// The words of `orderItems`, `order-items` or `Order Items`, in lower case; empty where there is anything but
    /// letters and digits between them.
    static func split(_ name: String) -> [String] {
        var words: [String] = []
        var (word, wasLower) = ("", false)
        for scalar in name.unicodeScalars {
            let isCapital = ("A"..."Z").contains(scalar)
            guard isCapital || ("a"..."z").contains(scalar) || ("0"..."9").contains(scalar) else {
                guard ["_", "-", " "].contains(scalar) else { return [] }
                words.append(word)
                (word, wasLower) = ("", false)
                continue
            }
            if isCapital, wasLower {
                words.append(word)
                word = ""
            }
            word.unicodeScalars.append(scalar)
            wasLower = !isCapital
        }
        words = (words + [word]).filter { !$0.isEmpty }.map { $0.lowercased() }
        // A name in a program begins with a letter.
        guard let first = words.first?.utf8.first, Ascii.isLetter(first) else { return [] }
        return words
    }

    /// With the last word as it is for one thing.
    static func singular(_ words: [String]) -> [String] {
        guard let last = words.last else { return [] }
        return words.dropLast() + [one(last)]
    }

    /// With the last word as it is for many.
    static func plural(_ words: [String]) -> [String] {
        guard let last = words.last else { return [] }
        return words.dropLast() + [many(one(last))]
    }

    private static let irregular = [
        "people": "person", "children": "child", "men": "man", "women": "woman", "indices": "index",
        "analyses": "analysis",
        "movies": "movie", "news": "news", "series": "series", "data": "data", "statuses": "status", "aliases": "alias",
    ]

    private static func one(_ word: String) -> String {
        if let one = irregular[word] { return one }
        if word.hasSuffix("ies"), word.count > 4 { return String(word.dropLast(3)) + "y" }
        if ["sses", "shes", "ches", "xes", "buses"].contains(where: word.hasSuffix) { return String(word.dropLast(2)) }
        if word.hasSuffix("s"), !["ss", "us", "is"].contains(where: word.hasSuffix) { return String(word.dropLast()) }
        return word
    }

    private static func many(_ word: String) -> String {
        if let many = irregular.first(where: { $0.value == word })?.key { return many }
        if word.hasSuffix("y"), let before = word.dropLast().last, !"aeiou".contains(before) {
            return String(word.dropLast()) + "ies"
        }
        if ["s", "x", "ch", "sh"].contains(where: word.hasSuffix) { return word + "es" }
        return word + "s"
    }
}
