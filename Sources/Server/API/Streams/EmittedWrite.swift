import APICore
import Access
import ClusterState
import FoundationEssentials
import JSON
import SwiftProtobuf

/// One element of the `writes` of `POST /api/v1/work/emit`, before redaction.
struct EmittedWrite: Sendable {
    static let valueBytes = 64 << 10
    private static let numbers = 0...Int(Int32.max)
    private static let partBytes = 1...StreamLimits.partNameBytes
    private static let nameBytes = 1...Limits.version1.checkpointNameBytes

    static let schema = Schemas.object(
        [
            "lease": Schemas.text(WorkRoutes.leaseBytes), "part": Schemas.text(partBytes),
            "version": Schemas.whole(numbers), "index": Schemas.whole(numbers),
            "values": Schemas.list(of: Schemas.anything), "more": Schemas.boolean,
            "end": [
                "type": "array", "items": Schemas.text(nameBytes),
                "maxItems": .integer(Int64(StreamLimits.checkpointsPerPart)),
            ],
        ], required: ["lease", "part", "index", "values"], isClosed: true)

    let lease: String
    /// Without its holder, values and context.
    var command = StreamWrite()
    var values: [EmittedValue] = []
    let mayContinue: Bool

    init(_ node: JSONNode, in body: [UInt8], at place: String) throws(Problem) {
        var fields = try node.fields(["lease", "part", "version", "index", "values", "more", "end"], at: place)
        let numbers = 0...Int64(Self.numbers.upperBound)
        lease = fields.requiredText("lease", WorkRoutes.leaseBytes)
        mayContinue = fields.flag("more") == true && node["end"] == nil
        command.part = fields.requiredText("part", Self.partBytes)
        command.version = UInt32(fields.integer("version", numbers) ?? 0)
        fields.require("index")
        command.index = UInt64(fields.integer("index", numbers) ?? 0)
        if let checkpoints = fields.texts("end", Self.nameBytes, atMost: StreamLimits.checkpointsPerPart) {
            command.ends = true
            command.checkpoints = checkpoints
        }
        if case .array(let elements)? = node["values"]?.value,
            elements.allSatisfy({ $0.range.count <= Self.valueBytes })
        {
            values = elements.map { EmittedValue($0, in: body) }
        } else {
            fields.refuse("values", "must be an array of values of at most \(Self.valueBytes) bytes of JSON each")
        }
        try fields.check(within: place)
    }

    var endIndex: UInt64 { command.index + UInt64(values.count) }
}

/// An item, split around the text that continues in the next items.
struct EmittedValue: Sendable {
    private static let textMembers = ["text", "delta", "content"]

    /// The string that the value is, or that it has in one of `textMembers`.
    let text: [UInt8]?
    private let before: ArraySlice<UInt8>
    private let after: ArraySlice<UInt8>

    init(_ node: JSONNode, in body: [UInt8]) {
        let holder =
            node.stringValue != nil ? node : Self.textMembers.compactMap { node[$0] }.first { $0.stringValue != nil }
        text = holder?.stringValue.map { Array($0.utf8) }
        let end = node.range.upperBound
        before = body[node.range.lowerBound..<(holder?.range.lowerBound ?? end)]
        after = body[(holder?.range.upperBound ?? end)..<end]
    }

    /// The value on one line, with this text and with each of its other strings redacted.
    func line(text redacted: [UInt8], _ redactor: Redactor) -> [UInt8] {
        var line = Self.redact(before, redactor)
        if text != nil {
            line += JSONWriter.document(capacity: redacted.count + 2) {
                $0.string(String(decoding: redacted, as: UTF8.self))
            }
        }
        line += Self.redact(after, redactor)
        line.append(UInt8(ascii: "\n"))
        return line
    }

    private static func redact(_ json: ArraySlice<UInt8>, _ redactor: Redactor) -> [UInt8] {
        guard !json.isEmpty else { return [] }
        // Valid JSON has control characters only as white space.
        return RawJSON.replacingStrings(in: json.filter { $0 >= UInt8(ascii: " ") }, with: redactor.redactDocument)
    }
}
