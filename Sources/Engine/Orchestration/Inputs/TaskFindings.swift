import AgentRuntime
import AnalysisKit
import ClusterState
public import JSON
public import Storage

/// All findings of a task's current run.
///
/// A result carries as many as fit in it. If there are more, the whole list is in the file store, one JSON object per line,
/// and the result has the file's ID.
public struct TaskFindings: Sendable {
    public struct Entry: Sendable {
        public let step: String
        public let finding: JSONNode
        /// The finding as JSON text.
        public let text: ArraySlice<UInt8>
    }

    private struct Step {
        var id: String
        var result: [UInt8]
        var inline: [JSONNode]
        var file: StoredFile?
    }

    /// False if a step has counted findings that are not available: its list has expired, or could not be stored.
    public private(set) var isComplete: Bool = true
    public private(set) var notes: [String] = []
    /// One sentence for each thing that a partial result has not checked.
    public private(set) var gaps: [String] = []
    private var steps: [Step] = []
    private let files: FileStore?

    public init(of task: StoredTask, in files: FileStore?) async throws(FileStoreError) {
        self.files = files
        for execution in task.currentExecutions where execution.status == .completed {
            guard let bytes = execution.result, let result = try? JSONReader.read(bytes, limits: .lenient) else {
                continue
            }
            var step = Step(id: execution.stepID, result: bytes, inline: Self.elements(result["findings"]))
            if let id = result["findings_list"]?["id"]?.stringValue {
                step.file = try await files?.file(id, .findings, tenant: task.key.tenant)
            }
            let counted = Int64(step.inline.count) + (result["omitted_findings"]?.integerValue ?? 0)
            let available =
                step.file == nil ? Int64(step.inline.count) : result["findings_list"]?["count"]?.integerValue
            if available != counted { isComplete = false }
            notes += Self.elements(result["notes"]).compactMap(\.stringValue)
            if let coverage = result["coverage"], case .bool(true)? = coverage["partial"]?.value {
                gaps.append("The result of step \(step.id) is partial.")
                gaps += Self.elements(coverage["checks_not_run"]).compactMap(\.stringValue).map {
                    "Not checked: \($0)."
                }
            }
            steps.append(step)
        }
    }

    /// In the order of the plan, and by rank within a step. A finding that several steps report comes once.
    /// - Throws: `FileStoreError`, or what `visit` throws.
    public func read(_ visit: (Entry) async throws -> Void) async throws {
        var seen: Set<String> = []
        func offer(_ finding: JSONNode, in bytes: [UInt8], _ step: Step) async throws {
            guard steps.count == 1 || seen.insert(finding["id"]?.stringValue ?? "").inserted else { return }
            try await visit(Entry(step: step.id, finding: finding, text: bytes[finding.range]))
        }
        for step in steps {
            guard let file = step.file, var reader = files?.reader(of: file) else {
                for finding in step.inline { try await offer(finding, in: step.result, step) }
                continue
            }
            var rest: [UInt8] = []
            while let chunk = try await reader.next() {
                var lines = (rest + chunk).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
                rest = Array(lines.removeLast())
                for line in lines.map(Array.init) {
                    guard let finding = try? JSONReader.read(line, limits: .lenient) else {
                        throw FileStoreError.damaged
                    }
                    try await offer(finding, in: line, step)
                }
            }
        }
    }

    /// The files that hold findings of any run of a task.
    public static func files(of task: StoredTask) -> [String] {
        task.executions.compactMap { execution in
            execution.result.flatMap { try? JSONReader.read($0, limits: .lenient) }?["findings_list"]?["id"]?
                .stringValue
        }
    }

    /// Stores the findings of a result that cannot carry them all.
    static func store(
        _ findings: [Finding], in files: FileStore, tenant: String, owner: String
    ) async throws -> AgentResult.StoredList {
        var rest = findings[...]
        let file = try await files.write(.findings, name: "findings.ndjson", tenant: tenant, owner: owner) {
            let batch = rest.prefix(500)
            rest = rest.dropFirst(batch.count)
            return batch.isEmpty ? nil : try batch.flatMap { try AgentJSON.encode($0) + [UInt8(ascii: "\n")] }
        }
        return AgentResult.StoredList(id: file.id, count: findings.count)
    }

    private static func elements(_ node: JSONNode?) -> [JSONNode] {
        if case .array(let elements)? = node?.value { elements } else { [] }
    }
}
