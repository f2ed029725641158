import AgentRuntime

extension SafeMarkdown {
    /// What people have written in comments and commits: harmless, on one line, and with what stands in code marks kept
    /// so.
    static func prose(_ text: String) -> String {
        let pieces = text.split(separator: "`", omittingEmptySubsequences: false).map(String.init)
        return pieces.enumerated().map { place, piece in
            // A mark without a partner is a sign like others.
            guard !place.isMultiple(of: 2), place + 1 < pieces.count else { return self.text(piece) }
            return piece.isEmpty ? "" : code(piece)
        }.joined()
    }
}
