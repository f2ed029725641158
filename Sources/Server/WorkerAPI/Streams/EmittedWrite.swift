import APICore
import APISupport
import ClusterState
import FoundationEssentials
import JSON
import SwiftProtobuf

/// One element of the `writes` of `POST /api/v1/work/emit`, before redaction.
struct EmittedWrite: Sendable {
    static let valueBytes = 64 << 10
    private static let numbers = 0...Int(Int32.max)
    private static let partBytes = 1...StreamLimits.partNameBytes
    private static let noteBytes = 0...StreamLimits.noteBytes
    private static let nameBytes = 1...Limits.version1.checkpointNameBytes

    static let schema = Schemas.object(
        [
            "lease": Schemas.text(WorkRoutes.leaseBytes), "part": Schemas.text(partBytes),
            "version": Schemas.whole(numbers), "index": Schemas.whole(numbers),
            "values": Schemas.list(of: Schemas.anything), "more": Schemas.boolean, "note": Schemas.text(noteBytes),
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
        var fields = try node.fields(["lease", "part", "version", "index", "values", "more", "end", "note"], at: place)
        let numbers = 0...Int64(Self.numbers.upperBound)
        lease = fields.requiredText("lease", WorkRoutes.leaseBytes)
        mayContinue = fields.flag("more") == true && node["end"] == nil
        command.part = fields.requiredText("part", Self.partBytes)
        command.version = UInt32(fields.integer("version", numbers) ?? 0)
        fields.require("index")
        command.index = UInt64(fields.integer("index", numbers) ?? 0)
        command.note = fields.text("note", Self.noteBytes) ?? ""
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
