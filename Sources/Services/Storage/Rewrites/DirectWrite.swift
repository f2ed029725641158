import Postgres
import Telemetry

/// The data that nodes write to PostgreSQL without the log. The raw values are stored, and are metric labels.
public enum WriteKind: String, Sendable, CaseIterable {
    /// The start, a chunk or the end of a worker's large checkpoint or result.
    case valueParts = "value_parts"
    /// The same for an upload, a file of a task or conversation, or a full list of findings.
    case uploadParts = "upload_parts"
    case modelCalls = "model_calls"
    case journalEntries = "journal_entries"
    /// The deletion of a file, or the extension of its lifetime.
    case fileChanges = "file_changes"
    case readMarks = "read_marks"
    /// One item stands for whatever a node may have written between its last report and its crash.
    case unreported

    static let fileParts: [WriteKind] = [.valueParts, .uploadParts]

    init(partOf file: StoredFile) {
        switch file.kind {
        case .checkpoint, .result: self = .valueParts
        case .upload, .findings, .attachment: self = .uploadParts
        }
    }
}

/// One transaction with data that only PostgreSQL holds.
struct DirectWrite: Sendable {
    /// What must be back in PostgreSQL before the write is repeated.
    enum Prerequisite: Sendable {
        /// The files of all nodes.
        case files
        /// The task events up to this stored revision.
        case events(through: Int64)
    }

    /// The memory that an allocation or an array element needs besides its content.
    private static let overheadBytes = 48

    let kind: WriteKind
    let statements: [PostgresStatement]
    var items = 1
    /// The times of the items.
    let period: ClosedRange<WallTime>
    /// The statements that run after a loss.
    var rewrite: [PostgresStatement]
    var prerequisite: Prerequisite?
    /// Whether a unique violation means that an earlier attempt was committed, and its response was lost.
    var acceptsDuplicate = false

    /// - Parameter times: the times of the items. If it is empty, they have the current time.
    init(_ kind: WriteKind, _ statements: [PostgresStatement], times: [WallTime] = []) {
        let now = WallTime.system()
        self.kind = kind
        self.statements = statements
        period = (times.min() ?? now)...(times.max() ?? now)
        rewrite = statements
    }

    /// An estimate of the memory that it occupies.
    var bytes: Int {
        var total = MemoryLayout<Self>.stride
        for statement in rewrite {
            total += Self.overheadBytes + statement.sql.utf8.count + Self.bytes(of: statement.values)
        }
        return total
    }

    private static func bytes(of values: [PostgresValue]) -> Int {
        var total = values.count * overheadBytes
        for value in values {
            switch value {
            case .null, .bool, .int8, .float8, .timestamptz: break
            case .text(let text), .json(let text), .jsonb(let text): total += text.utf8.count
            case .bytea(let data): total += data.count
            case .textArray(let texts): for text in texts { total += overheadBytes + text.utf8.count }
            case .int8Array(let numbers): total += numbers.count * MemoryLayout<Int64>.stride
            case .array(_, let elements): total += bytes(of: elements)
            }
        }
        return total
    }
}
