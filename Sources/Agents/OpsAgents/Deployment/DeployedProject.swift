import AgentRuntime
import AnalysisKit

/// What a target's other files say about its deployment files.
struct DeployedProject {
    let prefix: String
    /// Whether the target is a program, rather than a collection of deployment files.
    let isApplication: Bool
    /// What the project calls itself, in lowercase letters and digits. Empty if it builds no image.
    private var names: [String] = []
    /// The top-level directories with code, in the same form.
    private var modules: Set<String> = []
    /// The lines of workflows and Makefiles that name an image to build or push.
    private var publishingLines: [String] = []

    init(_ tree: SourceTree) {
        let prefix: String = tree.rootPrefix
        self.prefix = prefix
        let code: [SourceFile] = tree.files.filter {
            $0.role == .product && $0.language.isProgramming && $0.language != .shell
        }
        isApplication = code.count >= 10 && 5 * code.count >= tree.files.count { $0.language == .yaml }
        guard tree.files.contains(where: { $0.language == .dockerfile }) else { return }
        let heading: Substring? = tree.files.first { $0.path.lowercased() == prefix.lowercased() + "readme.md" }
            .flatMap { Self.lines(of: $0).first { $0.hasPrefix("# ") } }
        if isApplication {
            modules = Set(Set(code.map { $0.path.dropFirst(prefix.count).prefix { $0 != "/" } }).map(Self.plain))
            names = [prefix.split(separator: "/").last, heading].compactMap { $0.map(Self.plain) }.filter {
                $0.count > 3
            }
        }
        let marks: [String] = ["tags:", "images:", "docker push", "docker build", "IMAGE"]
        publishingLines = tree.files.filter { $0.path.contains(".github/workflows/") || $0.path == prefix + "Makefile" }
            .flatMap(Self.lines).filter { line in marks.contains { line.contains($0) } }.map { $0.lowercased() }
    }

    /// Whether the image is the project's own. Its users are meant to get the latest release.
    func publishes(_ image: ImageReference) -> Bool {
        // Without the registry.
        let parts: ArraySlice<Substring> = image.name.split(separator: "/").suffix(2)
        let repository: String = parts.joined(separator: "/")
        return parts.contains { part in names.contains { Self.plain(part).hasPrefix($0) } }
            || (parts.count == 2 && parts.last.map { modules.contains(Self.plain($0)) } == true)
            || (parts.count == 2 && publishingLines.contains { $0.contains(repository) })
    }

    private static func lines(of file: SourceFile) -> [Substring] {
        String(decoding: file.bytes, as: UTF8.self).split(whereSeparator: \.isNewline)
    }

    private static func plain(_ name: Substring) -> String { name.lowercased().filter { $0.isLetter || $0.isNumber } }
}
