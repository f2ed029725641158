import AgentRuntime
import AnalysisKit
import JSON

/// Which data the arguments name, and how to read it.
struct DataRequest: Hashable, Sendable {
    enum Origin: Hashable, Sendable {
        case path(String)
        case text(String)
    }

    var origin: Origin
    var format: DataFormat?
    var decimal: DecimalSign?
    var dateOrder: DateOrder?

    /// - Throws: `invalidInput`, naming the argument.
    init(_ arguments: JSONValue) throws(AgentError) {
        format = arguments["format"]?.stringValue.flatMap { DataFormat(rawValue: $0.lowercased()) }
        decimal = arguments["decimal"]?.stringValue.flatMap { DecimalSign(rawValue: $0.lowercased()) }
        dateOrder = arguments["date_order"]?.stringValue.flatMap { DateOrder(rawValue: $0.lowercased()) }
        if let path = arguments["target"]?.stringValue {
            origin = .path(path)
        } else if let text = arguments["data"]?.stringValue {
            origin = .text(text)
        } else {
            throw .invalidInput([FieldError(field: "target", message: "target or data is required")])
        }
    }
}

/// The tables of a file, a directory or an archive.
struct DataSet: Sendable {
    /// The numbers that are kept for correlations and drift: of a single file, and of each file among several.
    private static let sampleValues: (alone: Int, shared: Int) = (3_000_000, 100_000)

    /// Not empty.
    let tables: [DataTable]
    /// What could not be read, and why.
    let failures: [String]
    let unreadFiles: Int
    /// Nil for data that came with the task.
    let input: ResultCoverage?

    /// Blocks.
    init(_ request: DataRequest, in workspace: Workspace, limits: Limits, interrupt: Interrupt) throws(AgentError) {
        var reader = TableReader(
            format: request.format, conventions: Conventions(decimal: request.decimal, dateOrder: request.dateOrder),
            sampleValues: Self.sampleValues.alone, limits: limits, interrupt: interrupt)
        switch request.origin {
        case .text(let text):
            let file = InputFile(Array(text.utf8), named: "data", limits: limits, interrupt: interrupt)
            (tables, failures, unreadFiles, input) = (try reader.tables(in: file, isTarget: true), [], 0, nil)
        case .path(let path):
            var (found, surplus): ([DataTable], [String]) = ([], [])
            var (files, bytes) = (0, 0)
            // Excel keeps a lock file named `~$NAME.xlsx` beside an open workbook.
            let wants: (String) -> Bool = { DataFormat(path: $0) != nil && !$0.contains("~$") }
            var omissions = try InputWalk.run(path, in: workspace, limits: limits, interrupt: interrupt, wants: wants) {
                file, isTarget throws(AgentError) in
                guard found.count < limits.ops.dataTables else {
                    surplus.append(file.path)
                    return 0
                }
                if !isTarget { (reader.sampleValues, reader.format) = (Self.sampleValues.shared, nil) }
                let tables = try reader.tables(in: file, isTarget: isTarget)
                found += tables
                if !tables.isEmpty { (files, bytes) = (files + 1, bytes + file.size) }
                return tables.reduce(0) { $0 + $1.bytes }
            }
            var failed = omissions.failures
            guard !found.isEmpty else {
                let cause = failed.first.map { "has no readable table: \($0)" }
                throw .unreadable(path: path, reason: cause ?? "contains no CSV, TSV, JSON, NDJSON or xlsx table")
            }
            unreadFiles = failed.count + surplus.count
            if failed.count > 10 { failed = failed.prefix(10) + ["\(failed.count - 10) more files could not be read"] }
            for path in surplus { omissions.skipped.add(.beyondLimits, path) }
            if !surplus.isEmpty { failed.append("Only the first \(limits.ops.dataTables) tables were read") }
            input = ResultCoverage(filesRead: files, bytesRead: bytes, skipped: omissions.skipped)
            (tables, failures) = (found, failed)
        }
    }
}

extension ToolContext {
    private var dataSets: RunCache<DataRequest, Result<DataSet, AgentError>> { caches.cache() }

    /// Reads the data on a tool thread, once per run even if that fails.
    func dataSet(for request: DataRequest) async throws(AgentError) -> DataSet {
        if let known = dataSets[request] { return try known.get() }
        let (workspace, limits) = (workspace, limits)
        let result = try await threads.run(deadline: deadline) { interrupt throws(AgentError) in
            Result { () throws(AgentError) in try DataSet(request, in: workspace, limits: limits, interrupt: interrupt)
            }
        }
        dataSets[request] = result
        return try result.get()
    }
}
