import AgentRuntime
import AnalysisKit

/// The identifiers that a project's documents show to its users, who will look for their doc comments.
struct AdvertisedNames {
    private var hashes: Set<UInt64> = []

    private static let mostNames: Int = 200_000

    init(_ sources: Sources) throws(AgentError) {
        let scope = ReviewScope(sources.tree)
        for file in sources.files where file.role == .documentation && !file.isHistory {
            try sources.interrupt.check()
            guard file.isMarkdown || file.path.hasSuffix(".rst") || file.path.hasSuffix(".mdx"),
                !file.isForContributors, !scope.relativePath(of: file).hasPrefix(".")
            else { continue }
            for word in file.bytes.split(whereSeparator: { !Ascii.isName($0) }) where hashes.count < Self.mostNames {
                hashes.insert(word.withUnsafeBufferPointer(ByteHash.of))
            }
        }
    }

    /// Whether the documents name a symbol. A plain word such as `Server` or `run` may be prose.
    func contains(_ symbol: PublicSymbol) -> Bool {
        let isCompound: Bool =
            symbol.name.dropFirst().contains { $0.isUppercase || $0 == "_" }
            && symbol.name.contains(where: \.isLowercase)
        return isCompound
            && hashes.contains(ByteHash.of(symbol.name))
    }
}
