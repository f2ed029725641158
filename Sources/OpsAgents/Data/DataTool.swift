import AgentRuntime
import AnalysisKit
import JSON

/// A tool over rows and columns: reads the data once per run, then examines it on a tool thread.
protocol DataTool: Tool {
    /// Blocks; asks `interrupt` between columns.
    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence
}

/// What a `DataTool` works on.
struct ExaminedData {
    let table: DataTable
    /// Data that this is compared with.
    let baseline: DataTable?
    let arguments: JSONValue
    let limits: Limits
    let interrupt: Interrupt

    /// Evidence about all these rows, still without findings.
    func evidence(_ tool: ToolName) -> Evidence {
        let rows = table.lines.count
        return Evidence(
            tool: tool, headline: "",
            coverage: Coverage(examined: rows, seen: rows + table.unread.count + table.omittedRows))
    }
}

extension DataTool {
    var inputSchema: JSONValue {
        [
            "type": "object",
            "properties": [
                "target": ["type": "string", "description": "a data file in the workspace"],
                "data": ["type": "string", "description": "the data itself, instead of a target"],
                "format": ["type": "string", "enum": .array(DataFormat.allCases.map { .string($0.rawValue) })],
                "baseline": ["type": "string", "description": "a data file in the workspace to compare with"],
            ],
            "oneOf": [["required": ["target"]], ["required": ["data"]]],
        ]
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let request = try DataRequest(arguments)
        let table = try await context.table(for: request)
        var baseline: DataTable?
        if let path = arguments["baseline"]?.stringValue {
            baseline = try await context.table(for: DataRequest(origin: .file(path), format: nil))
        }
        let (limits, compared) = (context.limits, baseline)
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            try examine(
                ExaminedData(
                    table: table, baseline: compared, arguments: arguments, limits: limits, interrupt: interrupt))
        }
    }
}

/// Which data the arguments name.
struct DataRequest: Hashable, Sendable {
    enum Origin: Hashable, Sendable {
        case file(String)
        case text(String)
    }

    var origin: Origin
    /// Nil: as the file's name says.
    var format: DataFormat?

    init(origin: Origin, format: DataFormat?) {
        self.origin = origin
        self.format = format
    }

    /// - Throws: `invalidInput`, naming the argument.
    init(_ arguments: JSONValue) throws(AgentError) {
        format = arguments["format"]?.stringValue.flatMap { DataFormat(rawValue: $0.lowercased()) }
        if let path = arguments["target"]?.stringValue {
            origin = .file(path)
        } else if let text = arguments["data"]?.stringValue {
            origin = .text(text)
        } else {
            throw .invalidInput([FieldError(field: "target", message: "target or data is required")])
        }
    }
}

extension ToolContext {
    private var tables: RunCache<DataRequest, DataTable> { caches.cache() }

    /// The data that is asked for, read on a tool thread, once per run.
    func table(for request: DataRequest) async throws(AgentError) -> DataTable {
        if let known = tables[request] { return known }
        let (workspace, limits) = (workspace, limits)
        let table = try await threads.run(deadline: deadline) { _ throws(AgentError) in
            switch request.origin {
            case .file(let path):
                let bytes = try workspace.read(path, limit: limits.dataBytes)
                guard let format = request.format ?? DataFormat(path: path) else {
                    let known = DataFormat.allCases.map(\.rawValue).joined(separator: ", ")
                    throw .invalidInput([
                        FieldError(
                            field: "parameters.format",
                            message: "cannot be detected for '\(path)'; specify one of \(known)")
                    ])
                }
                return try DataTable.read(bytes, as: format, named: path, limits: limits)
            case .text(let text):
                let format = request.format ?? DataFormat(text: text)
                return try DataTable.read(Array(text.utf8), as: format, named: "data", limits: limits)
            }
        }
        tables[request] = table
        return table
    }
}
