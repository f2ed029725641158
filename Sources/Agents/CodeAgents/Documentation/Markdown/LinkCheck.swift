import AnalysisKit
import TextEncoding

/// Finds links of a document that lead to no file, or to no heading.
struct LinkCheck {
    let project: ProjectFolder
    let limits: Limits
    /// The anchors of documents that others link to, each read once; nil for what is no document.
    private var anchors: [String: Set<String>?] = [:]

    private var sites: [String: Bool] = [:]
    private static let cachedDocuments = 2_000

    init(project: ProjectFolder, limits: Limits) {
        self.project = project
        self.limits = limits
    }

    static let deadFile = Rule(
        id: "markdown.dead-link", severity: .medium, certainty: .measured, title: "Link to a file that does not exist",
        description: "Readers who follow the link get an error page.",
        remediation: "Correct the paths of dead links, or remove the links.")
    static let deadHeading = Rule(
        id: "markdown.dead-anchor", severity: .low, certainty: .measured,
        title: "Link to a heading that does not exist",
        description: "The link opens the top of the page instead: the heading was probably renamed.",
        remediation: "Update links to use the current headings.")

    /// The rule that a link breaks, if any.
    mutating func problem(_ link: MarkdownDocument.Link, in path: String, _ document: MarkdownDocument) -> Rule? {
        let destination = link.destination.trimmed
        guard !isElsewhere(destination) else { return nil }
        let (written, fragment) = destination.halves(at: "#") ?? (destination, "")
        let target = Self.decoded(String(written.prefix { $0 != "?" }))
        let file = project.absolute(path)
        let folder = ProjectFolder.folder(of: file)
        if target.isEmpty {
            guard destination.isEmpty || !fragment.isEmpty else { return nil }
            // An empty destination is a common way to show a badge without a link.
            if destination.isEmpty { return Self.informational(Self.deadFile) }
            if document.hasGeneratedParts { return nil }
            return hasAnchor(fragment, in: document.anchors, from: folder) ? nil : Self.deadHeading
        }
        // DocC finds symbols and images by their names, wherever they lie.
        guard !path.contains(".docc/") else { return nil }
        var place = (path: target, folder: folder)
        if target.hasPrefix("/") {
            // Only where a hoster shows the file does a path begin at the top of the project.
            guard FrontPage.isNamed(path), !isInSite(folder) else { return nil }
            let relative = String(target.drop { $0 == "/" })
            let roots = ProjectFolder.directories(from: folder, to: project.top)
            place = (relative, roots.last { project.presence(of: relative, from: $0) == .present } ?? project.top)
        }
        switch project.presence(of: place.path, from: place.folder) {
        case .unknown: return nil
        case .absent:
            if isMadeBySite(place.path, from: place.folder, linkedIn: path) { return nil }
            // Pages that are included elsewhere, and templates, link relative to the project's root.
            if [project.top, project.target].contains(where: { project.presence(of: place.path, from: $0) == .present })
            {
                return Self.informational(Self.deadFile)
            }
            // A site generator has its own routes; only a link to a document can be judged.
            let isRoute = !target.hasSuffix(".md") && isInSite(folder)
            // `IMG_URL/a.png` and `link-to-image` are filled in later.
            let first = target.prefix { $0 != "/" }
            let isPlaceholder =
                ["url", "link"].contains { first.lowercased().split { !$0.isLetter }.contains($0) }
                && !first.contains(".")
            let isUncertain = isRoute || isPlaceholder || project.mayBeFilledLater(place.path, from: place.folder)
            return isUncertain ? Self.informational(Self.deadFile) : Self.deadFile
        case .present:
            guard !fragment.isEmpty, let known = anchors(of: place.path, from: place.folder) else { return nil }
            return hasAnchor(fragment, in: known, from: folder) ? nil : Self.deadHeading
        }
    }

    private static func informational(_ rule: Rule) -> Rule {
        var rule = rule
        (rule.severity, rule.certainty) = (.info, .possible)
        return rule
    }

    private static let siteMarkers = [
        "mkdocs.yml", "mkdocs.yaml", "docusaurus.config.js", "docusaurus.config.ts", ".vitepress", ".vuepress",
        "_config.yml", "hugo.toml", "hugo.yaml", "config.toml", "book.toml", "conf.py", "docfx.json", "_sidebar.md",
        "astro.config.mjs", "next.config.js", "next.config.mjs", ".eleventy.js", "eleventy.config.js",
    ]

    private static let siteDirectories = ["/templates", "/content", "/pages", "/_posts", "/site", "/website", "/blog"]

    /// Whether the documents of a directory are the source of a generated site.
    private mutating func isInSite(_ folder: String) -> Bool {
        if let known = sites[folder] { return known }
        let isSite =
            folder != project.top
            && ProjectFolder.directories(from: folder, to: project.top).contains { directory in
                Self.siteMarkers.contains { project.presence(of: $0, from: directory) == .present }
                    || (directory != project.top && Self.siteDirectories.contains { directory.hasSuffix($0) })
            }
        sites[folder] = isSite
        return isSite
    }

    /// Another site, a mail address, a template's variable, or a page of the hoster.
    private func isElsewhere(_ destination: String) -> Bool {
        if destination.hasPrefix("//") || destination.hasPrefix("data:") { return true }
        if let (scheme, _) = destination.halves(at: ":"), !scheme.isEmpty,
            scheme.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "+" || $0 == "-" || $0 == "." })
        {
            return true
        }
        if destination.contains(where: { "{}$<>*|".contains($0) }) || destination.contains("%7B") { return true }
        let pages = [
            "issues", "pulls", "releases", "wiki", "actions", "discussions", "tree", "blob", "compare", "tags",
        ]
        return pages.contains { destination.hasPrefix("../../\($0)") }
    }

    /// Site generators make pages without an ending, or with another one, from documents.
    private func isMadeBySite(_ path: String, from folder: String, linkedIn document: String) -> Bool {
        guard !FrontPage.isNamed(document) || ProjectFolder.folder(of: project.absolute(document)) != project.top else {
            return false
        }
        var stem = path.hasSuffix("/") ? String(path.dropLast()) : path
        if stem.hasSuffix(".html") { stem = String(stem.dropLast(5)) }
        return [".md", ".mdx", ".rst", "/index.md", "/README.md"].contains {
            project.presence(of: stem + $0, from: folder) == .present
        }
    }

    private mutating func hasAnchor(_ fragment: String, in anchors: Set<String>, from folder: String) -> Bool {
        let name = Self.decoded(fragment)
        // `#L12` names a line, `#:~:text=` a passage; `#top` always exists.
        if name.hasPrefix(":~:") || ["top", "readme"].contains(name.lowercased()) { return true }
        if name.hasPrefix("L"), name.dropFirst().first?.isNumber == true { return true }
        let plain = name.hasPrefix("user-content-") ? String(name.dropFirst("user-content-".count)) : name
        if [name, plain].contains(where: { MarkdownAnchor.matches($0, in: anchors, ignoringPunctuation: false) }) {
            return true
        }
        let usesMkDocs = ProjectFolder.directories(from: folder, to: project.top).contains { directory in
            ["mkdocs.yml", "mkdocs.yaml"].contains { project.presence(of: $0, from: directory) == .present }
        }
        guard !usesMkDocs, isInSite(folder) else { return false }
        return MarkdownAnchor.matches(plain, in: anchors, ignoringPunctuation: true)
    }

    private mutating func anchors(of path: String, from folder: String) -> Set<String>? {
        guard path.hasSuffix(".md") || path.hasSuffix(".markdown"), let full = project.join(folder, path) else {
            return nil
        }
        if let known = anchors[full] { return known }
        let bytes = project.bytes(of: path, from: folder, limit: limits.code.markdownBytes)
        let found = bytes.map(MarkdownDocument.init).flatMap { $0.hasGeneratedParts ? nil : $0.anchors }
        if anchors.count >= Self.cachedDocuments { anchors.removeAll() }
        anchors[full] = .some(found)
        return found
    }

    /// `%20` and the like as what they stand for.
    private static func decoded(_ text: String) -> String {
        guard text.contains("%") else { return text }
        var bytes: [UInt8] = []
        var rest = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            if byte == 37, rest.count >= 2,
                let value = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16)
            {
                bytes.append(value)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
