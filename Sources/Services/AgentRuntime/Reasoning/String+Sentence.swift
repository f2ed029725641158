import AnalysisKit

extension String {
    /// Without full stops at its end, to stand inside another sentence.
    public var withoutFullStop: String {
        var text = self
        while text.last == "." { text.removeLast() }
        return text
    }

    /// With one full stop at its end.
    var sentence: String { withoutFullStop + "." }

    /// With a further sentence, which stays whole where the text has to be cut.
    func followed(by sentence: String?, limitBytes: Int) -> String {
        guard let sentence else { return self }
        return "\(shortened(toBytes: limitBytes - sentence.utf8.count - 1)) \(sentence)"
    }
}
