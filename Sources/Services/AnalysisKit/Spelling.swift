/// Suggests a known name for a mistyped one.
public enum Spelling {
    private static let mostTypos = 2

    /// The most similar name, if it differs in few letters.
    public static func nearest(to word: String, among names: [String]) -> String? {
        let letters = Array(word.lowercased().utf8)
        let candidates = names.filter { abs($0.utf8.count - letters.count) <= mostTypos }
        let typos = candidates.map { (name: $0, count: distance(letters, Array($0.lowercased().utf8))) }
        guard let best = typos.min(by: { $0.count < $1.count }), best.count <= min(mostTypos, letters.count / 2) else {
            return nil
        }
        return best.name
    }

    /// The Levenshtein distance.
    private static func distance(_ first: [UInt8], _ second: [UInt8]) -> Int {
        var previous = Array(0...second.count)
        for (row, left) in first.enumerated() {
            var current = [row + 1]
            for (column, right) in second.enumerated() {
                let substitution = previous[column] + (left == right ? 0 : 1)
                current.append(min(substitution, previous[column + 1] + 1, current[column] + 1))
            }
            previous = current
        }
        return previous[second.count]
    }
}
