public import AnalysisKit
public import JSON

extension RichText {
    /// Blocks as Notion's API answers them.
    public init(notion nodes: [DocumentNode]) {
        self.init(Self.notionBlocks(nodes, depth: 0))
    }

    private static func notionBlocks(_ nodes: [DocumentNode], depth: Int) -> [Block] {
        nodes.flatMap { node -> [Block] in
            let type = node["type"]?.string ?? "paragraph"
            guard let content = node[type] else { return [] }
            let runs = notionRuns(content["rich_text"]?.elements ?? [])
            let kind: Kind
            switch type {
            case "heading_1": kind = .heading(1)
            case "heading_2": kind = .heading(2)
            case "heading_3": kind = .heading(3)
            case "bulleted_list_item": kind = .bullet
            case "numbered_list_item": kind = .number
            case "to_do": kind = .task(isDone: content["checked"]?.bool ?? false)
            case "quote": kind = .quote
            case "code": kind = .code(language: content["language"]?.string ?? "")
            case "divider": kind = .line
            default: kind = .paragraph
            }
            var block = Block(kind: kind, runs: runs)
            if block.isItem { block.depth = depth }
            let inner = notionBlocks(content["children"]?.elements ?? [], depth: block.isItem ? depth + 1 : depth)
            return (runs.isEmpty && kind != .line ? [] : [block]) + inner
        }
    }

    /// An array of rich text objects.
    public static func notionRuns(_ nodes: [DocumentNode]) -> [Run] {
        nodes.compactMap { node in
            guard let text = node["plain_text"]?.text ?? node[path: "text", "content"]?.text, !text.isEmpty else {
                return nil
            }
            let marks = node["annotations"]
            var style = Style()
            style.isBold = marks?["bold"]?.bool ?? false
            style.isItalic = marks?["italic"]?.bool ?? false
            style.isStruck = marks?["strikethrough"]?.bool ?? false
            style.isCode = marks?["code"]?.bool ?? false
            style.link = node["href"]?.string ?? node[path: "text", "link", "url"]?.string
            return Run(text: text, style: style)
        }
    }

    // MARK: Writing

    /// The limit of one text object.
    static let notionTextUnits = 2_000

    static func notion(_ branch: Branch) -> JSONValue {
        let block = branch.block
        var content: [String: JSONValue] = ["rich_text": .array(notionText(block.runs))]
        let type: String
        switch block.kind {
        case .paragraph: type = "paragraph"
        case .heading(let level): type = "heading_\(min(level, 3))"
        case .quote: type = "quote"
        case .bullet: type = "bulleted_list_item"
        case .number: type = "numbered_list_item"
        case .task(let isDone):
            type = "to_do"
            content["checked"] = .bool(isDone)
        case .code(let language):
            type = "code"
            content["language"] = .string(notionLanguage(language))
        case .line:
            type = "divider"
            content = [:]
        }
        if !branch.branches.isEmpty { content["children"] = .array(branch.branches.map(notion)) }
        return .object(["object": "block", "type": .string(type), type: JSONValue(members: content)])
    }

    /// Rich text objects, each within its limit.
    public static func notionText(_ runs: [Run]) -> [JSONValue] {
        runs.flatMap { run -> [JSONValue] in
            pieces(of: run.text, atMost: notionTextUnits).map { piece in
                var text: [String: JSONValue] = ["content": .string(piece)]
                if let link = run.style.link, isWebAddress(link) { text["link"] = ["url": .string(link)] }
                var object: [String: JSONValue] = ["type": "text", "text": JSONValue(members: text)]
                var marks: [String: JSONValue] = [:]
                if run.style.isBold { marks["bold"] = true }
                if run.style.isItalic { marks["italic"] = true }
                if run.style.isStruck { marks["strikethrough"] = true }
                if run.style.isCode { marks["code"] = true }
                if !marks.isEmpty { object["annotations"] = JSONValue(members: marks) }
                return JSONValue(members: object)
            }
        }
    }

    /// Platforms refuse links that lead nowhere by themselves.
    static func isWebAddress(_ link: String) -> Bool {
        ["https://", "http://", "mailto:"].contains { link.hasPrefix($0) }
    }

    /// Notion takes a list of names and refuses others.
    private static func notionLanguage(_ name: String) -> String {
        let known: Set<String> = [
            "bash", "c", "c#", "c++", "css", "dart", "diff", "docker", "elixir", "go", "graphql", "haskell", "html",
            "java", "javascript", "json", "kotlin", "lua", "makefile", "markdown", "mermaid", "perl", "php", "python",
            "r", "ruby", "rust", "scala", "shell", "sql", "swift", "typescript", "xml", "yaml",
        ]
        let others = [
            "sh": "shell", "zsh": "shell", "console": "shell", "js": "javascript", "ts": "typescript", "py": "python",
            "rb": "ruby", "rs": "rust", "yml": "yaml", "dockerfile": "docker", "md": "markdown", "cpp": "c++",
        ]
        return known.contains(name) ? name : others[name] ?? "plain text"
    }
}
