/// Redacts a text that is published piece by piece. Unlike `PIIStream`, this keeps the borders of the pieces and no
/// unredacted state, so any node can continue where another has stopped.
extension Redactor {
    /// How far before a word the keyword may stand that gives it its meaning.
    private static let keywordReachBytes = 64

    /// Returns the first pieces, redacted. A replacement is in the piece in which its finding starts.
    /// - Parameters:
    ///   - context: see `context(after:)`.
    ///   - mayContinue: leaves out the last pieces if further text could make them part of a finding.
    public func redact(pieces: [[UInt8]], after context: [UInt8], mayContinue: Bool) -> [[UInt8]] {
        var text = context
        var ends: [Int] = []
        for piece in pieces {
            text += piece
            ends.append(text.count)
        }
        var scan = PIIScan()
        text.withUnsafeBufferPointer { _ = scan.proceed(over: $0, isComplete: true) }
        var findings = changing(scan.findings).filter { $0.end > context.count }[...]
        let border = mayContinue ? max(firstUndecided(in: text), context.count) : text.count
        while let end = ends.last, end > context.count,
            end > border || findings.contains(where: { $0.start < end && end < $0.end })
        {
            ends.removeLast()
        }
        var position = context.count
        return ends.map { end in
            var piece: [UInt8] = []
            while position < end, let finding = findings.first, finding.start < end {
                piece += text[position..<max(position, finding.start)]
                piece += replacement(of: finding.kind, text[finding.range]).utf8
                position = finding.end
                findings.removeFirst()
            }
            piece += text[min(position, end)..<end]
            position = max(position, end)
            return piece
        }
    }

    /// Redacts the start of a text, without the end that further text could make part of a finding.
    public func redactUnfinished(_ text: String) -> String {
        let bytes = Array(text.utf8)
        var border = firstUndecided(in: bytes)
        if let open = findings(in: text).first(where: { $0.end > border }) { border = min(border, open.start) }
        return redact(String(decoding: bytes[..<border], as: UTF8.self))
    }

    /// What the next call needs of the text that has been published.
    public static func context(after text: [UInt8]) -> [UInt8] {
        let lastWord = text.reversed().prefix(PIIScanner.longestReachBytes).prefix { $0 > UInt8(ascii: " ") }
        return Array(text.suffix(lastWord.count + keywordReachBytes))
    }

    /// Any last word may turn into personal data, but only few into a credential.
    private func firstUndecided(in text: [UInt8]) -> Int {
        text.withUnsafeBufferPointer { bytes in
            guard keepsPersonalData else {
                var scan = PIIScan()
                return scan.proceed(over: bytes, isComplete: false)
            }
            var hasReachedEnd = false
            return withUnsafeMutablePointer(to: &hasReachedEnd) { flag in
                PIIScanner.scan(bytes, flag) {
                    min($0.unfinishedKey(), $0.unfinishedPassword(), $0.unfinishedAccessKey())
                }
            }
        }
    }
}

// Each returns where a credential starts that may continue after the last byte, or else the number of bytes.
extension PIIScanner {
    /// A credential with a known prefix.
    fileprivate func unfinishedKey() -> Int {
        var place = 0
        while place < bytes.count {
            guard isTrigger(place) else {
                place += 1
                continue
            }
            hasReachedEnd.pointee = false
            let step = secret(at: place)
            if hasReachedEnd.pointee { return firstUndecided(before: place) }
            place = step.next
        }
        return bytes.count
    }

    /// What follows `://user:`.
    fileprivate func unfinishedPassword() -> Int {
        var colon = bytes.count
        for place in bytes.indices.suffix(Self.longestReachBytes).reversed() {
            switch bytes[place] {
            case UInt8(ascii: ":"): colon = place
            case UInt8(ascii: "/"): return place >= 2 && matches("://", at: place - 2) ? colon : bytes.count
            case 0...UInt8(ascii: " "), UInt8(ascii: "@"): return bytes.count
            default: break
            }
        }
        return bytes.count
    }

    /// Base64 after a keyword such as `secret`.
    fileprivate func unfinishedAccessKey() -> Int {
        var start = bytes.count
        while wasAny(start - 1, of: .alphanumeric) || isBase64Sign(passed(start - 1)) {
            start -= 1
            if bytes.count - start > Self.accessKeyBytes { return bytes.count }
        }
        return start < bytes.count && context(before: start) == .secret ? start : bytes.count
    }
}
