/// One source file. In a large tree its text and tokens are loaded on demand, which blocks.
public struct SourceFile: Sendable {
    /// As a task's `target` would name it.
    public let path: String
    public let language: Language
    /// The length of `bytes`, known without loading them.
    public let size: Int
    /// Made by a program (a marker in the first lines, or lines too long for people): its size counts, its style does
    /// not.
    public let isGenerated: Bool
    public private(set) var role = FileRole.product
    /// A test or an example, or any file of a target that is itself a test directory.
    public private(set) var isTest = false
    private let contentRole: FileRole?
    private let storage: Storage

    private enum Storage {
        case resident(SourceContent)
        case deferred(DeferredContent)
    }

    /// A file that stays in memory.
    /// - Parameter relativePath: from the target's root, where that differs from `path`.
    public init(path: String, bytes: [UInt8], language known: Language? = nil, relativePath: String? = nil) {
        let language = known ?? Language.detect(path: path, bytes: bytes)
        let content = SourceContent(bytes, lexedAs: language)
        self.init(path, bytes, language, lines: content.lineStarts.count, storage: .resident(content))
        classify(relativePath: relativePath ?? path)
    }

    /// A file whose `bytes` are not kept.
    /// - Parameter load: returns the same bytes again, or nil where the file has changed.
    public init(
        path: String, bytes: [UInt8], relativePath: String, cache: SourceCache,
        load: @escaping @Sendable () -> [UInt8]?
    ) {
        self.init(
            path, bytes, Language.detect(path: path, bytes: bytes), lines: SourceContent.lineStarts(of: bytes).count,
            storage: .deferred(DeferredContent(cache: cache, load: load)))
        classify(relativePath: relativePath)
    }

    private init(_ path: String, _ bytes: [UInt8], _ language: Language, lines: Int, storage: Storage) {
        self.path = path
        self.language = language
        self.storage = storage
        size = bytes.count
        isGenerated = Self.looksGenerated(bytes, lines: lines)
        contentRole = FileRole.ofContent(bytes, language: language, lines: lines)
    }

    /// Sets the role from the path below the target's root.
    public mutating func classify(relativePath: String) {
        let byPath = FileRole(path: relativePath)
        role = byPath == .vendored ? byPath : contentRole ?? byPath
        isTest = byPath == .test || byPath == .example
    }

    /// For the files of a target that is a test directory. Their role stays, because the user asked about them.
    public mutating func markAsTest() { isTest = true }

    public var bytes: [UInt8] { content(lexed: false).bytes }
    /// The offset of each line's first byte.
    public var lineStarts: [UInt32] { content(lexed: false).lineStarts }
    /// Comments included; empty for languages that only have their lines counted.
    public var tokens: [Token] { language.isProgramming ? content(lexed: true).tokens : [] }
    public var lines: LineCount { content(lexed: true).lines ?? LineCount() }

    /// The memory that the file holds outside a cache.
    public var residentBytes: Int {
        guard case .resident(let content) = storage else { return 0 }
        return content.memoryBytes
    }

    private func content(lexed: Bool) -> SourceContent {
        switch storage {
        case .resident(let content): content
        case .deferred(let deferred): deferred.content(of: self, lexed: lexed)
        }
    }

    /// The number of the line, from 1, that holds a byte.
    public func line(at offset: Int) -> Int {
        let lineStarts = lineStarts
        var low = 0
        var high = lineStarts.count
        while low < high {
            let middle = (low + high) / 2
            if Int(lineStarts[middle]) <= offset { low = middle + 1 } else { high = middle }
        }
        return max(1, low)
    }

    /// The bytes of a line, counted from 1, without its end; empty where there is no such line.
    public func lineBytes(_ line: Int) -> ArraySlice<UInt8> {
        let (bytes, lineStarts) = (bytes, lineStarts)
        guard line >= 1, line <= lineStarts.count else { return [] }
        let start = Int(lineStarts[line - 1])
        var end = line < lineStarts.count ? Int(lineStarts[line]) - 1 : bytes.count
        if end > start, bytes[end - 1] == Ascii.carriageReturn { end -= 1 }
        return bytes[start..<max(start, end)]
    }

    /// The text of a token.
    public func text(_ token: Token) -> String {
        String(decoding: bytes[token.start..<token.end], as: UTF8.self)
    }

    private static func looksGenerated(_ bytes: [UInt8], lines: Int) -> Bool {
        if lines > 0, bytes.count / lines > 400 { return true }
        let head = bytes.prefix(2_048)
        // Put together here, lest this very file be taken for a generated one.
        return ["DO NOT" + " EDIT", "@" + "generated", "Code " + "generated by"].contains {
            ByteSearch.contains($0, in: head)
        }
    }
}

/// The lines of a file by what stands on them. A line with code and a comment counts as code.
public struct LineCount: Sendable, Hashable {
    public var code = 0
    public var comment = 0
    public var blank = 0

    var total: Int { code + comment + blank }

    public static func += (left: inout LineCount, right: LineCount) {
        left.code += right.code
        left.comment += right.comment
        left.blank += right.blank
    }

    public init() {}

    init(tokens: [Token], bytes: [UInt8], lineStarts: [UInt32], grammar: Grammar) {
        guard grammar.isLexed else {
            // Prose: every line with something on it.
            for position in lineStarts.indices {
                let end = position + 1 < lineStarts.count ? Int(lineStarts[position + 1]) : bytes.count
                let isBlank = bytes[Int(lineStarts[position])..<end].allSatisfy { Ascii.isSpace($0) }
                if isBlank { blank += 1 } else { code += 1 }
            }
            return
        }
        var marks = [UInt8](repeating: 0, count: lineStarts.count)
        var line = 0
        for token in tokens {
            while line + 1 < lineStarts.count, Int(lineStarts[line + 1]) <= token.start { line += 1 }
            let mark: UInt8 = token.kind == .comment ? 1 : 2
            marks[line] |= mark
            while line + 1 < lineStarts.count, Int(lineStarts[line + 1]) < token.end {
                line += 1
                marks[line] |= mark
            }
        }
        for mark in marks {
            if mark & 2 != 0 {
                code += 1
            } else if mark == 1 {
                comment += 1
            } else {
                blank += 1
            }
        }
    }
}
