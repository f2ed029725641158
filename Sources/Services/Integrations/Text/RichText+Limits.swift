public import JSON
import TextEncoding

// Conversions that keep within each platform's limits.
extension RichText {
    public static let shortenedNotice: String = "… (shortened)"
    /// The most that a document takes as JSON text.
    public static let jiraDocumentBytes = 32_000
    /// Slack refuses a message whose blocks have more than about 13,000 characters together.
    private static let slackMessageUnits = 12_700
    /// The JSON of a section block without its text.
    private static let slackSectionUnits = 80

    /// A Markdown parameter: HTML is shown as text, and only web links stay.
    init(parameter markdown: String) {
        self.init(markdown: MarkdownSanitizer(keepsLinks: true).sanitized(markdown))
    }

    /// `mrkdwn` texts for the section blocks that fit in a message with these other blocks. If text is left out, the
    /// last one is `shortenedNotice`.
    public func slackSections(beside others: [JSONValue] = []) -> [String] {
        let text = divided(runUnits: 300, linkBytes: 500, blockCost: 2_900) {
            Self.slack($0).utf16.count + 4 * $0.text.utf8.count { $0 == 10 || $0 == UInt8(ascii: "`") }
        }
        var sections: [String] = []
        for part in text.slackParts where !part.trimmed.isEmpty {
            if let last = sections.last, last.utf16.count + part.utf16.count <= 3_000 {
                sections[sections.count - 1] += part
            } else {
                sections.append(String(part.drop { $0 == "\n" }).limited(to: 3_000))
            }
        }
        func units(_ value: JSONValue) -> Int { String(decoding: value.written(), as: UTF8.self).utf16.count }
        var total = units(.array(others))
        for (index, section) in sections.enumerated() {
            total += units(.string(section)) + Self.slackSectionUnits
            if total > Self.slackMessageUnits { return sections.prefix(index) + [Self.shortenedNotice] }
        }
        return sections
    }

    /// The `children` of consecutive requests to Notion. Each has space for one more block.
    public var notionBatches: [[JSONValue]] {
        // At most 90 text objects in a block, and about 100 KB.
        let text = divided(runUnits: Self.notionTextUnits, linkBytes: 2_000, blockCost: 90) {
            1 + JSONValue.array(Self.notionText([$0])).written().count / 1_000
        }
        let branches = text.tree(depth: 1).flatMap { branch -> [Branch] in
            let fits = branch.branches.count <= 100 && Self.notion(branch).written().count <= 300_000
            return fits ? [branch] : [Branch(block: branch.block, branches: [])] + branch.branches
        }
        var batches: [[JSONValue]] = [[]]
        var (blockCount, byteCount) = (0, 0)
        for branch in branches {
            let block = Self.notion(branch)
            let (blocks, bytes) = (1 + branch.branches.count, block.written().count)
            if batches[batches.count - 1].count == 99 || blockCount + blocks > 999 || byteCount + bytes > 400_000 {
                batches.append([])
                (blockCount, byteCount) = (0, 0)
            }
            batches[batches.count - 1].append(block)
            (blockCount, byteCount) = (blockCount + blocks, byteCount + bytes)
        }
        return batches
    }

    /// An ADF document within Jira's 32,767 characters, which it counts on the JSON text.
    /// - Parameter footer: a last paragraph that survives shortening.
    public func jiraDocument(footer: String? = nil) -> JSONValue {
        let blocks = divided(runUnits: 500, linkBytes: 2_000, blockCost: 12_000) {
            RichText([Block(kind: .paragraph, runs: [$0])]).jira.written().count
        }.blocks
        func document(_ count: Int) -> JSONValue {
            let endings = [count < blocks.count ? Self.shortenedNotice : nil, footer].compactMap(\.self)
            return RichText(blocks.prefix(count) + endings.map { Block(kind: .paragraph, runs: [Run(text: $0)]) }).jira
        }
        var (fitting, excessive) = (0, blocks.count + 1)
        while excessive - fitting > 1 {
            let count = (fitting + excessive) / 2
            if document(count).written().count <= Self.jiraDocumentBytes { fitting = count } else { excessive = count }
        }
        return document(fitting)
    }

    /// Splits blocks between runs, so that no cut falls inside markup. Links that are too long become text.
    private func divided(runUnits: Int, linkBytes: Int, blockCost: Int, cost: (Run) -> Int) -> RichText {
        var result: [Block] = []
        for block in blocks {
            var current = block
            current.runs = []
            var total = 0
            for run in block.runs {
                var style = run.style
                if let link = style.link, link.utf8.count > linkBytes { style.link = nil }
                for (index, text) in Self.pieces(of: run.text, atMost: runUnits).enumerated() {
                    let piece = Run(text: text, style: style)
                    let pieceCost = cost(piece)
                    if total + pieceCost > blockCost, !current.runs.isEmpty {
                        result.append(current)
                        (current, total) = (Block(kind: block.isItem ? .paragraph : block.kind, runs: []), 0)
                    }
                    if index > 0, !current.runs.isEmpty {
                        current.runs[current.runs.count - 1].text += text
                    } else {
                        current.runs.append(piece)
                    }
                    total += pieceCost
                }
            }
            result.append(current)
        }
        return RichText(result)
    }
}
