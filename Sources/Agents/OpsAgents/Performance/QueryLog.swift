import AgentRuntime
import AnalysisKit

/// The queries that the logs of a database or of a program have, one after the other.
struct QueryLog {
    struct Entry {
        /// In `files`.
        var file: Int32
        /// From 1.
        var line: Int32
        /// In `shapes`.
        var shape: Int32
        /// The connection, as far as the log tells it apart.
        var session: UInt64
        /// A hash of the values that the query was sent with; nil where the log does not have them.
        var values: UInt64?
        /// In seconds since 1970.
        var moment: Double?
        var milliseconds: Double?
        /// Which transaction of its session it belongs to.
        var transaction: Int32
    }

    private(set) var files: [String] = []
    /// Queries without their values.
    private(set) var shapes: [String] = []
    private(set) var entries: [Entry] = []
    /// The stored bytes that were read, and those of all query logs.
    private(set) var coverage = Coverage(examined: 0, seen: 0)
    private(set) var notes: [String] = []

    private var places: [String: Int32] = [:]
    private var transactions: [UInt64: Int32] = [:]

    /// Lines at the beginning of a file by which it is known.
    private static let sample = 200
    /// A text with fewer queries only speaks of them.
    private static let enough = 10
    /// Lines of one query; what follows is cut off.
    private static let queryLines = 100
    /// Lines behind a query that may hold its values.
    private static let detailLines = 4
    /// The size limit for one line, and for the beginning of a file.
    private static let lineBytes = 64 * 1024
    private static let sampleBytes = 256 * 1024

    /// Reads a file if it is a query log, and returns the number of bytes that it read.
    mutating func read(_ file: InputFile, limits: Limits) throws(AgentError) -> Int {
        let window = try file.text()
        guard try !window.peek(2_048).withUnsafeBufferPointer(\.isBinary) else { return 0 }
        let (first, ops) = (entries.count, limits.ops)
        var (line, position, queryEnd) = (0, 0, 0)
        // The query whose further lines may follow.
        var open: (text: [UInt8], start: Int, line: Int)?
        var isCut = false
        do throws(AgentError) {
            while let next = try window.nextLine() {
                line += 1
                let bytes = LoggedQueryText.withoutColors(next.part(0, min(next.count, Self.lineBytes)))
                if let query = open, line - query.line <= Self.queryLines, LoggedQueryText.continues(bytes[...]) {
                    open?.text += [Ascii.newline] + bytes
                } else {
                    if let query = open.take() {
                        add(query.text, start: query.start, line: query.line, ops)
                        queryEnd = line
                    }
                    if entries.count == first, line >= Self.sample || position >= Self.sampleBytes { break }
                    isCut = entries.count >= ops.loggedQueries && entries.count - first >= Self.enough
                    if isCut { break }
                    if LoggedQueryText.beginsRequest(bytes) {
                        transactions[0, default: 0] += 1
                    } else if let start = bytes.withUnsafeBufferPointer(LoggedQueryText.start) {
                        open = (bytes, start, line)
                    } else if entries.count > first, line - queryEnd < Self.detailLines {
                        addDetails(bytes[...])
                    }
                }
                position += next.count + 1
            }
        } catch {
            guard !error.endsWork else { throw error }
            isCut = true
            if entries.count - first >= Self.enough { notes.append(error.description) }
        }
        if let query = open { add(query.text, start: query.start, line: query.line, ops) }
        guard entries.count - first >= Self.enough else {
            entries.removeSubrange(first...)
            return position
        }
        files.append(file.path)
        coverage.seen += file.size
        coverage.examined += isCut ? min(position, file.size - 1) : file.size
        if isCut {
            notes.append(
                "\(file.path) was read up to line \(Grouped.count(line - 1)); "
                    + "the limit is \(Grouped.count(ops.loggedQueries)) queries.")
        }
        return position
    }

    /// - Parameter start: where the query begins in `text`, behind the log's prefix.
    private mutating func add(_ text: [UInt8], start: Int, line: Int, _ limits: OpsLimits) {
        let prefix = text[..<start]
        let session = LoggedQueryText.session(prefix)
        if LoggedQueryText.endsTransaction(text[start...]) {
            transactions[session, default: 0] += 1
            return
        }
        // Rails also logs the queries that its cache has answered.
        guard !ByteSearch.contains("CACHE ", in: prefix), let query = LoggedQueryText(text, start..<text.count) else { return }
        entries.append(
            Entry(
                file: Int32(files.count), line: Int32(clamping: line),
                shape: place(of: query.shape, limit: limits.loggedRoutes),
                session: session, values: query.values, moment: LogMoment.iso(prefix.drop(while: Ascii.isSpace)),
                milliseconds: LoggedQueryText.milliseconds(prefix), transaction: transactions[session] ?? 0))
    }

    /// PostgreSQL and SQLAlchemy write the values of a prepared query on a line of their own.
    private mutating func addDetails(_ bytes: ArraySlice<UInt8>) {
        guard !entries.isEmpty else { return }
        for mark in ["arameters: $1", "[generated in ", "[cached since ", "[raw sql]"] {
            guard let start = ByteSearch.first(Array(mark.utf8), in: bytes) else { continue }
            // The time in SQLAlchemy's brackets differs each time.
            let rest = bytes[(bytes.startIndex + start)...]
            let values = mark.hasPrefix("[") ? rest.drop { $0 != Ascii.closeBracket } : rest
            entries[entries.count - 1].values = values.reduce(ByteHash.start) { ByteHash.add($1, to: $0) }
            return
        }
    }

    private mutating func place(of shape: String, limit: Int) -> Int32 {
        if let known = places[shape] { return known }
        let name = shapes.count < limit ? shape : "other queries"
        if let known = places[name] { return known }
        shapes.append(name)
        places[name] = Int32(shapes.count - 1)
        return Int32(shapes.count - 1)
    }
}
