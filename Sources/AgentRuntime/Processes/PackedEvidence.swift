import AnalysisKit
import JSON

// What tools find, as it goes from their process to the node.

extension ToolName: PackableByName {}
extension Severity: PackableByName {}
extension Certainty: PackableByName {}
extension Metric.Unit: PackableByName {}

extension ToolOutcome: Packable {
    func pack(into bytes: inout [UInt8]) {
        run.pack(into: &bytes)
        evidence.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        run = try reader.next()
        evidence = try reader.next()
    }
}

extension ToolRun: Packable {
    func pack(into bytes: inout [UInt8]) {
        name.pack(into: &bytes)
        ok.pack(into: &bytes)
        durationSeconds.pack(into: &bytes)
        error.pack(into: &bytes)
        isTemporary.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        name = try reader.next()
        ok = try reader.next()
        durationSeconds = try reader.next()
        error = try reader.next()
        isTemporary = try reader.next()
    }
}

extension Evidence: Packable {
    func pack(into bytes: inout [UInt8]) {
        tool.pack(into: &bytes)
        headline.pack(into: &bytes)
        metrics.pack(into: &bytes)
        tables.pack(into: &bytes)
        findings.pack(into: &bytes)
        omitted.pack(into: &bytes)
        notes.pack(into: &bytes)
        artifacts.pack(into: &bytes)
        coverage.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        tool = try reader.next()
        headline = try reader.next()
        metrics = try reader.next()
        tables = try reader.next()
        findings = try reader.next()
        omitted = try reader.next()
        notes = try reader.next()
        artifacts = try reader.next()
        coverage = try reader.next()
    }
}

extension Metric: Packable {
    func pack(into bytes: inout [UInt8]) {
        name.pack(into: &bytes)
        label.pack(into: &bytes)
        value.pack(into: &bytes)
        unit.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        name = try reader.next()
        label = try reader.next()
        value = try reader.next()
        unit = try reader.next()
    }
}

extension EvidenceTable: Packable {
    func pack(into bytes: inout [UInt8]) {
        title.pack(into: &bytes)
        columns.pack(into: &bytes)
        rows.pack(into: &bytes)
        omittedRows.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        title = try reader.next()
        columns = try reader.next()
        rows = try reader.next()
        omittedRows = try reader.next()
    }
}

extension EvidenceTable.Column: Packable {
    func pack(into bytes: inout [UInt8]) {
        name.pack(into: &bytes)
        isNumber.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        name = try reader.next()
        isNumber = try reader.next()
    }
}

extension Finding: Packable {
    func pack(into bytes: inout [UInt8]) {
        id.pack(into: &bytes)
        rule.pack(into: &bytes)
        severity.pack(into: &bytes)
        certainty.pack(into: &bytes)
        title.pack(into: &bytes)
        description.pack(into: &bytes)
        location.pack(into: &bytes)
        evidence.pack(into: &bytes)
        remediation.pack(into: &bytes)
        cwe.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        self.init(
            id: try reader.next(), rule: try reader.next(), severity: try reader.next(), certainty: try reader.next(),
            title: try reader.next(), description: try reader.next(), location: try reader.next(),
            evidence: try reader.next(), remediation: try reader.next(), cwe: try reader.next())
    }
}

extension Location: Packable {
    func pack(into bytes: inout [UInt8]) {
        path.pack(into: &bytes)
        line.pack(into: &bytes)
        pointer.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        self.init(path: try reader.next(), line: try reader.next(), pointer: try reader.next())
    }
}

extension Artifact: Packable {
    func pack(into bytes: inout [UInt8]) {
        name.pack(into: &bytes)
        mediaType.pack(into: &bytes)
        content.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        name = try reader.next()
        mediaType = try reader.next()
        content = try reader.next()
    }
}

extension Coverage: Packable {
    func pack(into bytes: inout [UInt8]) {
        examined.pack(into: &bytes)
        seen.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        examined = try reader.next()
        seen = try reader.next()
    }
}

extension JSONValue: Packable {
    private enum Kind: UInt8 {
        case null, bool, integer, number, string, array, object
    }

    func pack(into bytes: inout [UInt8]) {
        switch self {
        case .null: bytes.append(Kind.null.rawValue)
        case .bool(let value):
            bytes.append(Kind.bool.rawValue)
            value.pack(into: &bytes)
        case .integer(let value):
            bytes.append(Kind.integer.rawValue)
            value.pack(into: &bytes)
        case .number(let value):
            bytes.append(Kind.number.rawValue)
            value.pack(into: &bytes)
        case .string(let value):
            bytes.append(Kind.string.rawValue)
            value.pack(into: &bytes)
        case .array(let elements):
            bytes.append(Kind.array.rawValue)
            elements.pack(into: &bytes)
        case .object(let members):
            bytes.append(Kind.object.rawValue)
            members.dictionary.pack(into: &bytes)
        }
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        guard let kind = Kind(rawValue: try reader.byte()) else { throw MalformedMessage() }
        switch kind {
        case .null: self = .null
        case .bool: self = .bool(try reader.next())
        case .integer: self = .integer(try reader.next())
        case .number: self = .number(try reader.next())
        case .string: self = .string(try reader.next())
        case .array: self = .array(try reader.next())
        case .object: self = JSONValue(members: try reader.next())
        }
    }
}
