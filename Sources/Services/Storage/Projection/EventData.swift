import ClusterState
import FoundationEssentials
import JSON
import SwiftProtobuf

/// What an event says beside the columns of its row, as JSON under the names of the state's schema.
enum EventData {
    private static let written = {
        var options = JSONEncodingOptions()
        options.preserveProtoFieldNames = true
        options.alwaysPrintInt64sAsNumbers = true
        return options
    }()

    private static let read = {
        var options = JSONDecodingOptions()
        // Of a later release.
        options.ignoreUnknownFields = true
        return options
    }()

    static func text(of record: EventRecord) -> String {
        if record.hasFailure || record.hasProvider || record.nodeStatusCode.rawValue != 0 || !record.request.isEmpty {
            return generalText(of: record)
        }
        let bytes = JSONWriter.document(capacity: 384 + record.summary.utf8.count) { json in
            json.object { write(record, to: &$0) }
        }
        return String(decoding: storable(bytes), as: UTF8.self)
    }

    /// The events of every task are written directly, which allocates far less than the general encoder.
    private static func write(_ record: EventRecord, to json: inout JSONWriter) {
        json.field("created_by", unlessEmpty: record.createdBy)
        json.field("team", unlessEmpty: record.team)
        json.field("assignee", unlessEmpty: record.assignee)
        json.field("title", unlessEmpty: record.title)
        json.field("task_type", unlessEmpty: record.taskType)
        json.field("step_id", unlessEmpty: record.stepID)
        json.field("agent", unlessEmpty: record.agent)
        json.field("summary", unlessEmpty: record.summary)
        json.field("node_name", unlessEmpty: record.nodeName)
        json.field("decided_by", unlessEmpty: record.decidedBy)
        json.field("result_sha256", unlessEmpty: record.resultSha256.base64EncodedString())
        json.field("result_length", unlessZero: record.resultLength)
        json.field("attempt", unlessZero: record.attempt)
        json.field("node_id", unlessZero: record.nodeID)
        json.field("step_number", unlessZero: record.stepNumber)
        json.field("priority", unlessZero: record.priority)
        json.field("duration_milliseconds", unlessZero: record.durationMilliseconds)
        if record.hasQualityPpm { json.field("quality_ppm", record.qualityPpm) }
        guard record.hasTrace else { return }
        let trace = record.trace
        json.field(
            "trace",
            object: { json in
                json.field("trace_id_high", unlessZero: trace.traceIDHigh)
                json.field("trace_id_low", unlessZero: trace.traceIDLow)
                json.field("span_id", unlessZero: trace.spanID)
                json.field("flags", unlessZero: trace.flags)
            })
    }

    static func generalText(of record: EventRecord) -> String {
        var rest = record
        rest.kindCode = .unspecified
        rest.occurredWall = 0
        rest.tenant = ""
        rest.taskID = ""
        rest.revision = 0
        guard let bytes: [UInt8] = try? rest.jsonUTF8Bytes(options: written) else {
            preconditionFailure("what has no message of unknown type inside has a JSON form")
        }
        return String(decoding: storable(bytes), as: UTF8.self)
    }

    /// Nil for what is no event.
    static func record(_ text: String) -> EventRecord? {
        try? EventRecord(jsonString: text, options: read)
    }

    /// `jsonb` has no place for a zero byte, not even an escaped one.
    private static func storable(_ json: [UInt8]) -> [UInt8] {
        var json = json
        var place = 0
        while let escape = json[place...].firstIndex(of: UInt8(ascii: "\\")) {
            if json[escape...].starts(with: #"\u0000"#.utf8) {
                json.replaceSubrange((escape + 2)..<(escape + 6), with: "fffd".utf8)
            }
            place = escape + 2
        }
        return json
    }
}

extension JSONWriter {
    fileprivate mutating func field(_ name: StaticString, unlessEmpty text: String) {
        if !text.isEmpty { field(name, text) }
    }

    fileprivate mutating func field(_ name: StaticString, unlessZero number: some BinaryInteger & Sendable) {
        if number != 0 { field(name, number) }
    }
}
