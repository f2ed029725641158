import AnalysisKit
import Patches

/// Finds words that may be secrets although the scanner does not report them. A false finding wastes a reader's time,
/// whereas a word that is masked needlessly costs little, so this accepts far more than the scanner.
struct PossibleSecrets {
    /// The word after one of these is taken for a password if it has a letter and a digit.
    private static let labels = ["password", "passwd", "pass", "pwd", "secret", "bearer"]
    /// On a line with one of these, a hexadecimal word is taken for a key rather than a hash.
    private static let cues = ["pass", "secret", "token", "key", "auth", "credential"]
    private static let shortestPassword = 6
    private static let shortestRandomWord = 10
    private static let mostRepeatedValues = 100
    private static let placeholder = Array(MaskedText.placeholder.utf8)

    /// What the scanner has masked, which the file may repeat without its name.
    private let knownValues: [[UInt8]]

    /// - Parameter scanned: the same lines after the scanner has masked them.
    init(original: [TextLine], scanned: [TextLine]) {
        let values = zip(original, scanned).filter { $0 != $1 }.map { line, masked in
            let rest = line.dropFirst(zip(line, masked).prefix { $0 == $1 }.count)
            return Array(rest.dropLast(zip(rest.reversed(), masked.reversed()).prefix { $0 == $1 }.count))
        }
        let distinctive = values.filter { $0.count >= Self.shortestPassword && !$0.allSatisfy(Ascii.isLetter) }
        knownValues = Array(distinctive.prefix(Self.mostRepeatedValues))
    }

    func masked(_ line: TextLine) -> String {
        var bytes = Array(line.withoutEnding)
        for value in knownValues where ByteSearch.first(value, in: bytes) != nil {
            bytes.replace(value, with: Self.placeholder)
        }
        guard bytes.contains(where: Ascii.isDigit) else { return String(decoding: bytes, as: UTF8.self) }
        let lowercased = bytes.map(Ascii.lowercased)
        let hasCue = Self.cues.contains { ByteSearch.contains($0, in: lowercased) }
        let words = bytes.split { !Ascii.isName($0) && !"+/-!#%^*@".utf8.contains($0) }
        var shown: [UInt8] = []
        var end = 0
        var followsLabel = false
        for word in words {
            let isCode = bytes[word.endIndex...].first.map("(.[".utf8.contains) == true
            if Self.isRandom(word, hasCue: hasCue) || followsLabel && !isCode && Self.mayBePassword(word) {
                shown += bytes[end..<word.startIndex] + Self.placeholder
                end = word.endIndex
            }
            followsLabel = Self.labels.contains { lowercased[word.indices].suffix($0.count).elementsEqual($0.utf8) }
        }
        return String(decoding: shown + bytes[end...], as: UTF8.self)
    }

    private static func mayBePassword(_ word: ArraySlice<UInt8>) -> Bool {
        word.count >= shortestPassword && word.contains(where: Ascii.isDigit) && word.contains(where: Ascii.isLetter)
            && !ByteSearch.contains("password", in: word)
    }

    /// Random text changes between upper case, lower case and digits much more often than a name does.
    private static func isRandom(_ word: ArraySlice<UInt8>, hasCue: Bool) -> Bool {
        enum Kind { case digit, lower, upper }
        return word.split { !Ascii.isLetter($0) && !Ascii.isDigit($0) }.contains { part in
            guard part.count >= shortestRandomWord else { return false }
            let kinds = part.map { Ascii.isDigit($0) ? Kind.digit : Ascii.lowercased($0) == $0 ? .lower : .upper }
            let endsInWord = kinds.reversed().prefix { $0 == .lower }.count * 2 > part.count
            guard !endsInWord else { return false }
            let changes = zip(kinds, kinds.dropFirst()).filter { $0 != $1 && ($0, $1) != (.upper, .lower) }
            let isMixed = hasCue || Set(kinds).count == 3
            return isMixed && kinds.contains(.digit) && changes.count >= 4 && changes.count * 4 >= part.count
        }
    }
}
