import Access
import ClusterState

/// Redacts the texts that run through the items of one part. It holds the published end of each.
struct PartTexts {
    /// The pieces of one text in some items.
    private struct Run {
        let path: UInt32
        var texts: [[UInt8]] = []
        /// The piece is nil for a separator.
        var places: [(item: Int, piece: Int?)] = []

        var isConstant: Bool { texts.count > 2 && texts.allSatisfy { $0 == texts[0] } }
    }

    /// A stored end has four bytes of path and two of length before its text.
    private static let headerBytes = 6
    private static let mostEnds = 24
    /// A text other than the main one no longer delays the part after this many items without it.
    private static let pauseItems = 16

    /// The main text comes first, and then the most recent ones.
    private var ends: [(path: UInt32, text: [UInt8])] = [(EmittedValue.mainPath, [])]

    init(context: [UInt8]) {
        var rest = context[...]
        while rest.count >= Self.headerBytes {
            var header: UInt64 = 0
            for byte in rest.prefix(Self.headerBytes) { header = header << 8 | UInt64(byte) }
            let path = UInt32(header >> 16)
            let text = Array(rest.dropFirst(Self.headerBytes).prefix(Int(header & 0xFFFF)))
            rest = rest.dropFirst(Self.headerBytes + text.count)
            if path == EmittedValue.mainPath { ends[0].text = text } else { ends.append((path, text)) }
        }
    }

    /// What the part stores for the next call.
    var context: [UInt8] {
        var bytes: [UInt8] = []
        for end in ends where !end.text.isEmpty {
            let text = Redactor.context(after: end.text)
            let size = bytes.count + Self.headerBytes + text.count
            guard size <= StreamLimits.contextBytes else { break }
            bytes.reserveCapacity(size)
            let header: UInt64 = UInt64(end.path) << 16 | UInt64(text.count)
            for place in (0..<Self.headerBytes).reversed() {
                bytes.append(UInt8(truncatingIfNeeded: header >> UInt64(8 * place)))
            }
            bytes += text
        }
        return bytes
    }

    /// Continues the texts with a value that `redact` has returned.
    mutating func publish(_ value: EmittedValue) {
        for piece in value.pieces {
            guard piece.path != EmittedValue.mainPath else {
                ends[0].text += piece.text
                continue
            }
            let text = Redactor.context(after: end(of: piece.path) + piece.text)
            ends.removeAll { $0.path == piece.path }
            ends.insert((piece.path, text), at: 1)
            if ends.count > Self.mostEnds { ends.removeLast() }
        }
    }

    /// Returns the first values, with their pieces redacted.
    /// - Parameter mayContinue: leaves out the last values if further ones could make them part of a finding.
    func redact(_ values: [EmittedValue], mayContinue: Bool, _ redactor: Redactor) -> ArraySlice<EmittedValue> {
        let runs = Self.runs(in: values, redactor)
        let hasVaryingText = runs.contains { !$0.texts.isEmpty && !$0.isConstant }
        var result = values
        var count = values.count
        // For each item, the earliest one that may share a finding with it.
        var linked = Array(values.indices)
        for run in runs {
            guard let last = run.places.last else { continue }
            // A string that every item repeats beside a text is a label.
            let isOver = last.item + Self.pauseItems < values.count || (hasVaryingText && run.isConstant)
            let texts = redactor.redact(
                pieces: run.texts, after: end(of: run.path),
                mayContinue: mayContinue && (run.path == EmittedValue.mainPath || !isOver))
            if texts.count < run.texts.count { count = min(count, run.places[texts.count].item) }
            var lastChanged: Int?
            for (index, text) in texts.enumerated() where !run.texts[index].isEmpty {
                guard text != run.texts[index] else {
                    lastChanged = nil
                    continue
                }
                let place = run.places[index]
                if let piece = place.piece { result[place.item].pieces[piece].text = text }
                linked[place.item] = min(linked[place.item], lastChanged ?? place.item)
                lastChanged = place.item
            }
        }
        // The rest of a finding would not be recognized without its start.
        for item in values.indices.reversed() where item >= count { count = min(count, linked[item]) }
        return result.prefix(count)
    }

    private func end(of path: UInt32) -> [UInt8] { ends.first { $0.path == path }?.text ?? [] }

    private static func runs(in values: [EmittedValue], _ redactor: Redactor) -> [Run] {
        var runs = [Run(path: EmittedValue.mainPath)]
        var numbers: [UInt32: Int] = [:]
        for (item, value) in values.enumerated() {
            for (index, piece) in value.pieces.enumerated() {
                var number = 0
                if piece.path != EmittedValue.mainPath {
                    number = numbers[piece.path] ?? runs.count
                    numbers[piece.path] = number
                    if number == runs.count { runs.append(Run(path: piece.path)) }
                    // In a series of records, one address or key must not run into the next.
                    if redactor.findings(in: String(decoding: piece.text, as: UTF8.self)).first?.start == 0 {
                        runs[number].texts.append([UInt8(ascii: "\n")])
                        runs[number].places.append((item, nil))
                    }
                }
                runs[number].texts.append(piece.text)
                runs[number].places.append((item, index))
            }
        }
        return runs
    }
}
