public import ClusterState
import FoundationEssentials
import JSON
import SwiftProtobuf
import Telemetry

/// What PostgreSQL has acknowledged to one run of a node.
///
/// It is a document of the replicated state, so that other nodes notice a loss, also after the writer has stopped.
public struct WriteReport: Sendable, Equatable {
    private static let lifetimeMilliseconds: UInt64 = 8 * 86_400_000

    public let writer: String
    public var node: UInt64 = 0
    public var boot: UInt64 = 0
    var histories: [WriteKind: WriteHistory] = [:]
    /// The database timeline on which the writer may have written more. Nil once the report is closed.
    var timeline: String?
    /// Writes that the report lacks are later than this.
    var completeUntil = WallTime.system()

    public var isEmpty: Bool { histories.isEmpty && timeline == nil }

    /// Whether the writer may write more.
    public var isOpen: Bool { timeline != nil }

    public var change: DocumentChange {
        var change = DocumentChange()
        change.collection = DocumentName.writeReport
        change.id = writer
        change.record.body = Data(encoded)
        change.lifetimeMilliseconds = Self.lifetimeMilliseconds
        return change
    }

    /// The command that stores it, or nil if the state has it already.
    public func update(in state: ClusterState, tenant: String) -> DocumentsChanged? {
        let change = change
        let stored = state.document(tenant, DocumentName.writeReport, writer)
        guard stored?.record.body != change.record.body else { return nil }
        return .with { $0.changes = [change] }
    }

    /// The command that makes the leader check a stopped writer again, from the time at which it saved its report.
    public static func reopening(_ saved: DocumentChange, in state: ClusterState, tenant: String) -> DocumentsChanged? {
        guard var report = WriteReport(writer: saved.id, encoded: saved.record.body) else { return nil }
        let stored = state.document(tenant, DocumentName.writeReport, saved.id).flatMap { WriteReport($0) }
        // The leader adds the later writes from their receipts.
        report.histories = stored?.histories ?? [:]
        return report.update(in: state, tenant: tenant)
    }

    /// This is a stored format.
    private var encoded: [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("node", String(node))
                json.field("boot", String(boot))
                if let timeline { json.field("timeline", timeline) }
                json.field("complete_until", completeUntil.microsecondsSince1970)
                for kind in WriteKind.allCases {
                    guard let history = histories[kind] else { continue }
                    json.name(kind.rawValue)
                    json.array(of: history.spans) { json, span in json.object { span.write(to: &$0) } }
                }
            }
        }
    }
}

extension WriteReport {
    init?(_ document: StoredDocument) {
        self.init(writer: document.id, encoded: document.record.body)
    }

    private init?(writer: String, encoded: Data) {
        guard let body = JSONValue.read([UInt8](encoded)) else { return nil }
        self.init(writer: writer)
        node = body["node"]?.stringValue.flatMap { UInt64($0) } ?? 0
        boot = body["boot"]?.stringValue.flatMap { UInt64($0) } ?? 0
        timeline = body["timeline"]?.stringValue
        completeUntil = WallTime(microsecondsSince1970: body["complete_until"]?.integerValue ?? 0)
        for kind in WriteKind.allCases {
            guard let spans = body[kind.rawValue]?.arrayValue else { continue }
            histories[kind] = WriteHistory(spans: spans.compactMap { WriteSpan($0) })
        }
    }
}

extension WriteSpan {
    fileprivate init?(_ json: JSONValue) {
        guard let first = json["first"]?.integerValue, let end = json["end"]?.integerValue, first < end,
            let from = json["from"]?.integerValue, let until = json["until"]?.integerValue, from <= until
        else { return nil }
        let period = WallTime(microsecondsSince1970: from)...WallTime(microsecondsSince1970: until)
        self.init(numbers: first..<end, period: period)
    }

    fileprivate func write(to json: inout JSONWriter) {
        json.field("first", numbers.lowerBound)
        json.field("end", numbers.upperBound)
        json.field("from", period.lowerBound.microsecondsSince1970)
        json.field("until", period.upperBound.microsecondsSince1970)
    }
}
