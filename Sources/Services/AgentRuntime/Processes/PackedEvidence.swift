import AnalysisKit
import JSON

// What tools find, as it goes from their process to the node.

extension ToolName: PackableByName {}
extension Severity: PackableByName {}
extension Certainty: PackableByName {}
extension Metric.Unit: PackableByName {}
extension FileRole: PackableByName {}
extension SkipReason: PackableByName {}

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
        var omitted = omitted
        for finding in PackedFindings.pack(findings, into: &bytes) { omitted[finding.severity, default: 0] += 1 }
        omitted.pack(into: &bytes)
        notes.pack(into: &bytes)
        artifacts.pack(into: &bytes)
        documents.pack(into: &bytes)
        coverage.pack(into: &bytes)
        uncheckedParts.pack(into: &bytes)
        input.pack(into: &bytes)
        suppressedIDs.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        tool = try reader.next()
        headline = try reader.next()
        metrics = try reader.next()
        tables = try reader.next()
        findings = try PackedFindings.unpack(&reader)
        omitted = try reader.next()
        notes = try reader.next()
        artifacts = try reader.next()
        documents = try reader.next()
        coverage = try reader.next()
        uncheckedParts = try reader.next()
        input = try reader.next()
        suppressedIDs = try reader.next()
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

/// A list of findings in which a text that repeats is sent once, and shares its memory on the node.
private enum PackedFindings {
    /// Leaves room in a frame for the rest of the evidence.
    private static let limitBytes = FrameReader.limitBytes / 8 * 7

    /// - Returns: the findings that do not fit in a frame.
    static func pack(_ findings: [Finding], into bytes: inout [UInt8]) -> ArraySlice<Finding> {
        var numbers: [String: Int] = [:]
        var count = 0
        for finding in findings where bytes.count < limitBytes {
            true.pack(into: &bytes)
            for text in [finding.rule, finding.title, finding.description, finding.location.path, finding.remediation] {
                if let number = numbers[text] {
                    number.pack(into: &bytes)
                } else {
                    let number = numbers.count
                    numbers[text] = number
                    number.pack(into: &bytes)
                    text.pack(into: &bytes)
                }
            }
            finding.id.pack(into: &bytes)
            finding.severity.pack(into: &bytes)
            finding.certainty.pack(into: &bytes)
            finding.location.line.pack(into: &bytes)
            finding.location.pointer.pack(into: &bytes)
            finding.evidence.pack(into: &bytes)
            finding.cwe.pack(into: &bytes)
            finding.role.pack(into: &bytes)
            finding.fingerprint.pack(into: &bytes)
            finding.isReachable.pack(into: &bytes)
            count += 1
        }
        false.pack(into: &bytes)
        return findings[count...]
    }

    static func unpack(_ reader: inout PackedReader) throws(MalformedMessage) -> [Finding] {
        var known: [String] = []
        var findings: [Finding] = []
        var texts: [String] = []
        known.reserveCapacity(10)
        texts.reserveCapacity(5)
        while try Bool(unpacking: &reader) {
            texts.removeAll(keepingCapacity: true)
            for _ in 0..<5 {
                let number = try Int(unpacking: &reader)
                if number == known.count { known.append(try reader.next()) }
                guard known.indices.contains(number) else { throw MalformedMessage() }
                texts.append(known[number])
            }
            findings.append(
                Finding(
                    id: try reader.next(), rule: texts[0], severity: try reader.next(), certainty: try reader.next(),
                    title: texts[1], description: texts[2],
                    location: Location(path: texts[3], line: try reader.next(), pointer: try reader.next()),
                    evidence: try reader.next(), remediation: texts[4], cwe: try reader.next(), role: try reader.next(),
                    fingerprint: try reader.next()))
            findings[findings.count - 1].isReachable = try reader.next()
        }
        return findings
    }
}

extension ResultCoverage: Packable {
    func pack(into bytes: inout [UInt8]) {
        filesRead.pack(into: &bytes)
        bytesRead.pack(into: &bytes)
        skipped.pack(into: &bytes)
        checksNotRun.pack(into: &bytes)
        partial.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        filesRead = try reader.next()
        bytesRead = try reader.next()
        skipped = try reader.next()
        checksNotRun = try reader.next()
        partial = try reader.next()
    }
}

extension ResultCoverage.SkippedGroup: Packable {
    func pack(into bytes: inout [UInt8]) {
        reason.pack(into: &bytes)
        count.pack(into: &bytes)
        examples.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        self.init(reason: try reader.next(), count: try reader.next(), examples: try reader.next())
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
