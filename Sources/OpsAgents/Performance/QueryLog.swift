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

    private(set) var files: [SourceFile] = []
    /// Queries without their values.
    private(set) var shapes: [String] = []
    private(set) var entries: [Entry] = []
    /// Queries beyond the limit.
    private(set) var omitted = 0

    private var places: [String: Int32] = [:]
    private var transactions: [UInt64: Int32] = [:]

    /// Lines at the beginning of a file by which it is known.
    private static let sample = 200
    /// A text with fewer queries only speaks of them.
    private static let enough = 10
    /// Lines of one query; what follows is cut off.
    private static let queryLines = 100

    init(_ sources: Sources) throws(AgentError) {
        for file in sources.files where !file.language.isProgramming {
            let first = entries.count
            var line = 1
            while line <= file.lineStarts.count {
                if line.isMultiple(of: 1_024) { try sources.interrupt.check() }
                if line >= Self.sample, entries.count == first { break }
                line += add(file, line: line, sources.limits)
            }
            if entries.count - first >= Self.enough {
                files.append(file)
            } else {
                entries.removeSubrange(first...)
            }
        }
    }

    /// Returns how many lines were read.
    private mutating func add(_ file: SourceFile, line: Int, _ limits: Limits) -> Int {
        let bytes = file.lineBytes(line)
        guard let start = LoggedQueryText.start(in: bytes) else {
            addDetails(bytes)
            return 1
        }
        let prefix = bytes[..<start]
        let session = LoggedQueryText.session(prefix)
        if LoggedQueryText.endsTransaction(bytes[start...]) {
            transactions[session, default: 0] += 1
            return 1
        }
        var last = line
        while last < min(file.lineStarts.count, line + Self.queryLines),
            LoggedQueryText.continues(file.lineBytes(last + 1))
        { last += 1 }
        guard let query = LoggedQueryText(file.bytes, start..<file.lineBytes(last).endIndex) else { return 1 }
        let read = last - line + 1
        guard entries.count < limits.ops.loggedRequests else {
            omitted += 1
            return read
        }
        entries.append(
            Entry(
                file: Int32(files.count), line: Int32(line),
                shape: place(of: query.shape, limit: limits.ops.loggedRoutes),
                session: session, values: query.values, moment: LogMoment.iso(prefix.drop(while: Ascii.isSpace)),
                milliseconds: LoggedQueryText.milliseconds(prefix), transaction: transactions[session] ?? 0))
        return read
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
