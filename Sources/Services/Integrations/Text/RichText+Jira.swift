public import AnalysisKit
public import JSON

extension RichText {
    /// The Atlassian Document Format, in which version 3 of Jira's API answers texts.
    public init(jira document: DocumentNode) {
        self.init(Self.jiraBlocks(document["content"]?.elements ?? [], kind: .paragraph, depth: 0))
    }

    /// - Parameters:
    ///   - kind: what a paragraph becomes here: an item inside a list.
    ///   - depth: of the lists around.
    private static func jiraBlocks(_ nodes: [DocumentNode], kind: Kind, depth: Int) -> [Block] {
        var kind = kind
        return nodes.flatMap { node -> [Block] in
            let inner = node["content"]?.elements ?? []
            switch node["type"]?.string {
            case "paragraph":
                // A second paragraph of an item is text below it.
                defer { if kind == .bullet || kind == .number { kind = .paragraph } }
                var block = Block(kind: kind, runs: jiraRuns(inner))
                if block.isItem { block.depth = max(0, depth - 1) }
                return block.runs.isEmpty ? [] : [block]
            case "heading":
                let level = node[path: "attrs", "level"]?.number.flatMap { Int(exactly: $0) } ?? 1
                return [Block(kind: .heading(min(6, max(1, level))), runs: jiraRuns(inner))]
            case "bulletList", "orderedList":
                let item: Kind = node["type"]?.string == "bulletList" ? .bullet : .number
                return inner.flatMap { jiraBlocks($0["content"]?.elements ?? [], kind: item, depth: depth + 1) }
            case "taskList":
                return inner.map { task in
                    let isDone = task[path: "attrs", "state"]?.string == "DONE"
                    return Block(kind: .task(isDone: isDone), runs: jiraRuns(task["content"]?.elements ?? []))
                }
            case "blockquote": return jiraBlocks(inner, kind: .quote, depth: depth)
            case "codeBlock":
                let text = inner.compactMap { $0["text"]?.text }.joined()
                let language = node[path: "attrs", "language"]?.string ?? ""
                return [Block(kind: .code(language: language), runs: [Run(text: text)])]
            case "rule": return [Block(kind: .line, runs: [])]
            // Panels, tables and what else holds paragraphs: their words stay.
            default: return jiraBlocks(inner, kind: kind, depth: depth)
            }
        }
    }

    private static func jiraRuns(_ nodes: [DocumentNode]) -> [Run] {
        nodes.compactMap { node in
            switch node["type"]?.string {
            case "hardBreak": return Run(text: "\n")
            case "mention", "emoji", "status", "date":
                let attributes = node["attrs"]
                return (attributes?["text"] ?? attributes?["shortName"])?.text.map { Run(text: $0) }
            case "inlineCard":
                guard let url = node[path: "attrs", "url"]?.string else { return nil }
                return Run(text: url, style: Style(link: url))
            default:
                guard let text = node["text"]?.text else { return nil }
                var style = Style()
                for mark in node["marks"]?.elements ?? [] {
                    switch mark["type"]?.string {
                    case "strong": style.isBold = true
                    case "em": style.isItalic = true
                    case "strike": style.isStruck = true
                    case "code": style.isCode = true
                    case "link": style.link = mark[path: "attrs", "href"]?.string
                    default: break
                    }
                }
                return Run(text: text, style: style)
            }
        }
    }

    // MARK: Writing

    public var jira: JSONValue { ["type": "doc", "version": 1, "content": .array(Self.jira(tree(depth: 5)))] }

    private static func jira(_ branches: [Branch]) -> [JSONValue] {
        var nodes: [JSONValue] = []
        var rest = branches[...]
        while let first = rest.first {
            guard let list = listType(first.block.kind) else {
                nodes.append(jira(first.block))
                rest = rest.dropFirst()
                continue
            }
            let items = rest.prefix { listType($0.block.kind) == list }
            rest = rest.dropFirst(items.count)
            nodes.append(["type": .string(list), "content": .array(items.map(jiraItem))])
        }
        return nodes
    }

    private static func listType(_ kind: Kind) -> String? {
        switch kind {
        case .bullet, .task: "bulletList"
        case .number: "orderedList"
        case .paragraph, .heading, .quote, .line, .code: nil
        }
    }

    private static func jiraItem(_ branch: Branch) -> JSONValue {
        var runs = branch.block.runs
        if case .task(let isDone) = branch.block.kind { runs.insert(Run(text: isDone ? "☑ " : "☐ "), at: 0) }
        let paragraph: JSONValue = ["type": "paragraph", "content": .array(jiraText(runs))]
        return ["type": "listItem", "content": .array([paragraph] + jira(branch.branches))]
    }

    private static func jira(_ block: Block) -> JSONValue {
        let content = JSONValue.array(jiraText(block.runs))
        switch block.kind {
        case .heading(let level):
            return ["type": "heading", "attrs": ["level": .integer(Int64(level))], "content": content]
        case .quote: return ["type": "blockquote", "content": [["type": "paragraph", "content": content]]]
        case .line: return ["type": "rule"]
        case .code(let language):
            let text: JSONValue = ["type": "text", "text": .string(block.text)]
            let attributes: JSONValue = language.isEmpty ? [:] : ["language": .string(language)]
            return ["type": "codeBlock", "attrs": attributes, "content": block.text.isEmpty ? [] : [text]]
        case .paragraph, .bullet, .number, .task: return ["type": "paragraph", "content": content]
        }
    }

    private static func jiraText(_ runs: [Run]) -> [JSONValue] {
        runs.flatMap { run -> [JSONValue] in
            var marks: [JSONValue] = []
            if run.style.isBold, !run.style.isCode { marks.append(["type": "strong"]) }
            if run.style.isItalic, !run.style.isCode { marks.append(["type": "em"]) }
            if run.style.isStruck, !run.style.isCode { marks.append(["type": "strike"]) }
            if run.style.isCode { marks.append(["type": "code"]) }
            if let link = run.style.link, isWebAddress(link) {
                marks.append(["type": "link", "attrs": ["href": .string(link)]])
            }
            var nodes: [JSONValue] = []
            for (place, line) in run.text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
                if place > 0 { nodes.append(["type": "hardBreak"]) }
                // Texts may not be empty.
                guard !line.isEmpty else { continue }
                var node: [String: JSONValue] = ["type": "text", "text": .string(String(line))]
                if !marks.isEmpty { node["marks"] = .array(marks) }
                nodes.append(JSONValue(members: node))
            }
            return nodes
        }
    }
}
