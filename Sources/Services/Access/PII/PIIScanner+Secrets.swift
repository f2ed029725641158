import SecretFormats

// Credentials, which give themselves away by how they begin.
extension PIIScanner {
    func secret(at place: Int) -> Step {
        var candidates =
            prefixMasks[Int(bytes[place])] & prefixMasks[256 + Int(passed(place - 1))]
            & prefixMasks[512 + Int(passed(place - 2))]
        while candidates != 0 {
            let prefix = SecretPrefixes.shared.all[candidates.trailingZeroBitCount]
            candidates &= candidates - 1
            let start = place - prefix.trigger
            // A diff puts one more hyphen before a removed key.
            guard start >= 0, isBeginning(start) || prefix.bytes.first == UInt8(ascii: "-"),
                hasPrefix(prefix.bytes, at: start)
            else { continue }
            let body = start + prefix.bytes.count
            let end =
                switch prefix.form {
                case .key(let format): keyEnd(format, from: body)
                case .webToken: webTokenEnd(start)
                case .privateKey: privateKeyEnd(body)
                }
            guard let end else { continue }
            let kind: PIIKind =
                switch prefix.form {
                case .key: .apiKey
                case .webToken: .webToken
                case .privateKey: .privateKey
                }
            return Step(kind, start, end, score: 0.9)
        }
        return Step(next: place + 1)
    }

    /// Credentials begin words, so that each run of their letters is read once.
    private func isBeginning(_ start: Int) -> Bool {
        let before = passed(start - 1)
        let isInside =
            wasAny(start - 1, of: .alphanumeric) || before == UInt8(ascii: "_") || before == UInt8(ascii: "-")
        return !isInside || (wasAny(start - 1, of: .lowercase) && passed(start - 2) == UInt8(ascii: "\\"))
    }

    private func hasPrefix(_ prefix: [UInt8], at start: Int) -> Bool {
        for (index, byte) in prefix.enumerated() where self[start + index] != byte { return false }
        return true
    }

    private func run(_ alphabet: SecretFormat.Alphabet, from start: Int, limit: Int) -> Int {
        var end = start
        while end < limit, alphabet.contains(self[end]) { end += 1 }
        return end
    }

    private func keyEnd(_ format: SecretFormat, from start: Int) -> Int? {
        let limit = start + PIIDetector.longestFindingBytes
        var end = run(format.alphabet, from: start, limit: limit)
        let isOpen = format.length.upperBound == SecretFormat.openLength && end - start >= format.length.lowerBound
        guard isOpen || format.length.contains(end - start) else { return nil }
        // Some have parts that full stops join.
        while end < limit, self[end] == UInt8(ascii: ".") {
            let part = run(format.alphabet, from: end + 1, limit: limit)
            guard part - end > 16 else { break }
            end = part
        }
        return end
    }

    /// Parts of base64url joined by full stops: three if signed (RFC 7515), five if encrypted (RFC 7516). A signed one
    /// is known by its second part, also where somebody has cut it.
    private func webTokenEnd(_ start: Int) -> Int? {
        let limit = start + PIIDetector.longestFindingBytes
        var end = run(.url, from: start, limit: limit)
        guard end - start >= 16 else { return nil }
        let isSigned = matches(".eyJ", at: end)
        var parts = 1
        while parts < 5, end < limit, self[end] == UInt8(ascii: ".") {
            let part = run(.url, from: end + 1, limit: limit)
            // Only the second may be empty, of an encrypted one. Otherwise the full stop belongs to the sentence.
            guard part > end + 1 || parts == 1 else { break }
            end = part
            parts += 1
        }
        return parts >= 3 || isSigned ? end : nil
    }

    // MARK: Private keys

    /// The shortest line of base64 that is taken for a part of a key, unless the key's end follows.
    private static let keyLineBytes = 16

    /// - Parameter start: behind `-----BEGIN `.
    private func privateKeyEnd(_ start: Int) -> Int? {
        var title = start
        while title - start < 40, isAny(title, of: [.uppercase, .digit]) || self[title] == UInt8(ascii: " ") {
            title += 1
        }
        guard matches("-----", at: title), isPrivateKey(start..<title) else { return nil }
        // Behind the header comes the key, as it stands in a file or in a string.
        let limit = start + PIIDetector.longestFindingBytes
        var end = title + 5
        while end < limit {
            let line = behindLineBreak(end)
            if matches("-----END ", at: line) {
                var last = line + 9
                while last - line < 49, isAny(last, of: [.uppercase, .digit]) || self[last] == UInt8(ascii: " ") {
                    last += 1
                }
                return matches("-----", at: last) ? last + 5 : last
            }
            if matches("Proc-Type:", at: line) || matches("DEK-Info:", at: line) {
                end = line
                while end - line < 80, self[end] != UInt8(ascii: "\n"), self[end] != UInt8(ascii: "\\"), self[end] != 0
                {
                    end += 1
                }
                continue
            }
            let last = run(.base64, from: line, limit: limit)
            guard last - line >= Self.keyLineBytes || (last > line && matches("-----END ", at: behindLineBreak(last)))
            else { return end }
            end = last
        }
        return end
    }

    /// `RSA PRIVATE KEY`, `PGP PRIVATE KEY BLOCK`
    private func isPrivateKey(_ title: Range<Int>) -> Bool {
        title.contains { matches("PRIVATE KEY", at: $0) }
    }

    private static let marginBytes = 64
    private static let lineNumberDigits = 6

    /// Skips white space, escaped line breaks, and the margins of listings, diffs and comments.
    private func behindLineBreak(_ start: Int) -> Int {
        var place = start
        while place - start < Self.marginBytes, !matches("-----END ", at: place) {
            let length = marginLength(at: place)
            guard length > 0 else { break }
            place += length
        }
        return place
    }

    private func marginLength(at place: Int) -> Int {
        let byte = self[place]
        if byte == UInt8(ascii: "\\") { return isAny(place + 1, of: .lowercase) ? 2 : 1 }
        if byte == UInt8(ascii: "+") { return run(.base64, from: place, limit: place + 2) == place + 1 ? 1 : 0 }
        if byte != 0, isAny(place, of: .space) || "-:|#>→".utf8.contains(byte) { return 1 }
        var end = place
        while end - place < Self.lineNumberDigits, isAny(end, of: .digit) { end += 1 }
        return run(.base64, from: place, limit: end + 1) == end ? end - place : 0
    }
}
