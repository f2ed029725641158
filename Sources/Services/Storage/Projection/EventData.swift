import ClusterState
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
