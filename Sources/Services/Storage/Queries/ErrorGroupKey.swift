import ClusterState
import Digests
import TextEncoding

/// What the failed tasks of one error group have in common.
public struct ErrorGroupKey: Sendable {
    private static let idBytes = 8

    public let taskType: String
    /// The name of the failure's reason, such as `max_attempts`.
    public let reason: String
    /// The first line of the message, with numbers and IDs masked.
    public let pattern: String
    /// 16 hexadecimal digits derived from the other properties, so that it is the same on all nodes and at all times.
    public let id: String

    init(taskType: String, reason: String, message: String) {
        let pattern = ErrorPattern.text(of: message)
        let digest = Digest.sha256(Array("\(taskType.storable)\n\(reason)\n\(pattern)".utf8))
        self.taskType = taskType.storable
        self.reason = reason
        self.pattern = pattern
        id = Hexadecimal.text(digest.prefix(Self.idBytes))
    }

    init(_ task: TaskView) {
        let failure = task.record.failure
        self.init(taskType: task.spec.taskType, reason: failure.reason?.name ?? "", message: failure.message)
    }

    /// Whether a text has the form of an `id`.
    public static func isID(_ text: String) -> Bool {
        guard let bytes = Hexadecimal.bytes(text) else { return false }
        return bytes.count == idBytes && Hexadecimal.text(bytes) == text
    }
}

/// SQL expressions for the failure of a row of `tasks` that is called `t`.
enum FailureSQL {
    static let reason = #"(coalesce(t.error_details ->> 'reason', '') COLLATE "C")"#
    static let message = #"(coalesce(t.error_details ->> 'message', '') COLLATE "C")"#
    static let pattern = ErrorPattern.sql(of: message)

    /// The same as `ErrorGroupKey.id`.
    static let groupID = """
        left(encode(sha256(convert_to(concat_ws(chr(10), t.task_type, \(reason), \(pattern)), 'UTF8')), 'hex'), 16)
        """
}
