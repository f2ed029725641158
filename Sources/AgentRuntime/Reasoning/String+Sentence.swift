extension String {
    /// Without full stops at its end, to stand inside another sentence.
    public var withoutFullStop: String {
        var text = self
        while text.last == "." { text.removeLast() }
        return text
    }

    /// With one full stop at its end.
    var sentence: String { withoutFullStop + "." }
}
