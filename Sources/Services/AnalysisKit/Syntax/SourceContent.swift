import Synchronization

/// A file's text and what is derived from it.
final class SourceContent: Sendable {
    let bytes: [UInt8]
    let lineStarts: [UInt32]
    let tokens: [Token]
    /// Nil where the text has not been split into tokens.
    let lines: LineCount?

    /// - Parameter language: nil leaves out tokens and line counts.
    init(_ bytes: [UInt8], lexedAs language: Language?) {
        self.bytes = bytes
        let lineStarts: [UInt32] = Self.lineStarts(of: bytes)
        self.lineStarts = lineStarts
        guard let language else {
            (tokens, lines) = ([], nil)
            return
        }
        let all: [Token] = bytes.withUnsafeBufferPointer { Lexer.tokens(of: $0, grammar: language.grammar) }
        lines = LineCount(tokens: all, bytes: bytes, lineStarts: lineStarts, grammar: language.grammar)
        tokens = language.isProgramming ? all : []
    }

    var memoryBytes: Int { bytes.capacity + 4 * lineStarts.capacity + MemoryLayout<Token>.stride * tokens.capacity }

    static func lineStarts(of bytes: [UInt8]) -> [UInt32] {
        guard !bytes.isEmpty else { return [] }
        var starts: [UInt32] = [0]
        bytes.withUnsafeBufferPointer { buffer in
            for position in 0..<buffer.count where buffer[position] == Ascii.newline && position + 1 < buffer.count {
                starts.append(UInt32(position + 1))
            }
        }
        return starts
    }
}

/// Bounds the memory of files that are loaded on demand: the file that was loaded first is released first.
public final class SourceCache: Sendable {
    private struct State {
        var queue: [(slot: Slot, bytes: Int)] = []
        var head: Int = 0
        var bytes: Int = 0
        var lostPaths: Set<String> = []
    }

    /// Holds a file's content while it is cached.
    final class Slot: Sendable {
        let content: Mutex<SourceContent?> = Mutex(nil)
    }

    /// Files that stay whatever their size, so that a tool can compare two large files.
    private static let fewestFiles: Int = 3

    private let capacityBytes: Int
    private let state: Mutex<State> = Mutex(State())

    public init(capacityBytes: Int) { self.capacityBytes = capacityBytes }

    /// Files that were changed or removed before they were loaded again.
    public var lostPaths: [String] { state.withLock { $0.lostPaths.sorted() } }

    /// The memory that cached files take.
    var bytes: Int { state.withLock { $0.bytes } }

    func recordLoss(of path: String) { state.withLock { _ = $0.lostPaths.insert(path) } }

    func store(_ content: SourceContent, in slot: Slot) {
        state.withLock { state in
            slot.content.withLock { $0 = content }
            if let last = state.queue.last, last.slot === slot { state.bytes -= state.queue.removeLast().bytes }
            state.queue.append((slot, content.memoryBytes))
            state.bytes += content.memoryBytes
            while state.bytes > capacityBytes, state.queue.count - state.head > Self.fewestFiles {
                state.queue[state.head].slot.content.withLock { $0 = nil }
                state.bytes -= state.queue[state.head].bytes
                state.head += 1
            }
            if state.head > state.queue.count / 2 {
                state.queue.removeFirst(state.head)
                state.head = 0
            }
        }
    }
}

/// The content of a file that is loaded again whenever the cache has released it.
final class DeferredContent: Sendable {
    private let slot: SourceCache.Slot = SourceCache.Slot()
    private let cache: SourceCache
    private let load: @Sendable () -> [UInt8]?

    init(cache: SourceCache, load: @escaping @Sendable () -> [UInt8]?) {
        self.cache = cache
        self.load = load
    }

    func content(of file: SourceFile, lexed: Bool) -> SourceContent {
        let cached: SourceContent? = slot.content.withLock { $0 }
        if let cached, !lexed || cached.lines != nil { return cached }
        let content: SourceContent = SourceContent(
            cached?.bytes ?? bytes(of: file), lexedAs: lexed ? file.language : nil)
        cache.store(content, in: slot)
        return content
    }

    private func bytes(of file: SourceFile) -> [UInt8] {
        if let bytes = load(), bytes.count == file.size { return bytes }
        cache.recordLoss(of: file.path)
        // Blanks of the same length keep the offsets valid that a tool took from the earlier text.
        return [UInt8](repeating: Ascii.space, count: file.size)
    }
}
