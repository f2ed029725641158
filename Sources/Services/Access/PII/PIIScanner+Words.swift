// Letters and digits in one piece, and the words before them.
extension PIIScanner {
    /// No finding has a longer run of letters and digits, credentials aside.
    private static let longestWordBytes = 96
    /// How far before a number the word may stand that tells its meaning.
    private static let wordsBefore = 5
    private static let bytesBefore = 64

    /// A word is looked at once, at its first digit.
    func word(at digit: Int) -> Step {
        var start = digit
        while start > 0, digit - start < Self.longestWordBytes, wasAny(start - 1, of: .alphanumeric) { start -= 1 }
        // The letter of `\n`, where JSON text is read as it is.
        if start < digit, passed(start - 1) == UInt8(ascii: "\\") { start += 1 }
        let end = end(of: .alphanumeric, from: digit, limit: Self.longestWordBytes)
        guard end - start < Self.longestWordBytes else {
            var next = end
            while next < bytes.count, !classes[Int(bytes[next])].isDisjoint(with: .alphanumeric) { next += 1 }
            return Step(next: next)
        }
        if start == digit, self.end(of: .digit, from: digit, limit: end - digit) == end {
            return number(start, end)
        }
        return mixedWord(start, end, digit: digit)
    }

    private func mixedWord(_ start: Int, _ end: Int, digit: Int) -> Step {
        if let step = secretAccessKey(start, end) { return step }
        let lead = digit - start
        if lead == 2, let step = iban(start, end) { return step }
        if end - start >= 26 {
            if let score = cryptoScore(start, end) { return Step(.cryptoAddress, start, end, score: score) }
            return Step(next: end)
        }
        if lead == 0, end - start <= 4, let step = ordinalDate(start, end) { return step }
        return document(start, end, context: nil) ?? Step(next: end)
    }

    // MARK: Credentials

    static let accessKeyBytes = 40

    /// The secret half of a key of AWS, which begins like nothing else: it is forty signs of Base64 behind the word.
    private func secretAccessKey(_ start: Int, _ end: Int) -> Step? {
        guard end - start == Self.accessKeyBytes || isBase64Sign(passed(start - 1)) || isBase64Sign(self[end]) else {
            return nil
        }
        var (first, last) = (start, end)
        while end - first <= Self.accessKeyBytes,
            wasAny(first - 1, of: .alphanumeric) || isBase64Sign(passed(first - 1))
        {
            first -= 1
        }
        while last - first <= Self.accessKeyBytes, isAny(last, of: .alphanumeric) || isBase64Sign(self[last]) {
            last += 1
        }
        // The name of a commit is as long, and small.
        guard last - first == Self.accessKeyBytes, (first..<last).contains(where: { isAny($0, of: .uppercase) }),
            context(before: first) == .secret
        else { return nil }
        return Step(.apiKey, first, last, score: 0.7)
    }

    /// What Base64 has beside letters and digits.
    func isBase64Sign(_ byte: UInt8) -> Bool { byte == UInt8(ascii: "/") || byte == UInt8(ascii: "+") }

    // MARK: Documents

    private static let passportLength = 6...9
    private static let licenseLength = 6...18

    /// A number of a passport or a driver's license: each country has its own form, so that the words before it decide.
    /// - Parameter context: of the word, if it is known.
    func document(_ start: Int, _ end: Int, context: KnownWord?) -> Step? {
        // A license may have several parts: `F255-921-50-094-0`.
        var whole = end
        while whole - start < Self.licenseLength.upperBound, self[whole] == UInt8(ascii: "-"),
            isAny(whole + 1, of: [.digit, .uppercase])
        {
            whole = self.end(of: .alphanumeric, from: whole + 1, limit: Self.licenseLength.upperBound)
        }
        guard Self.licenseLength.contains(whole - start) else { return nil }
        var digits = 0
        for place in start..<whole {
            if isAny(place, of: .lowercase) { return nil }
            if isAny(place, of: .digit) { digits += 1 }
        }
        guard digits >= 4 else { return nil }
        switch context ?? self.context(before: start) {
        case .passport? where Self.passportLength.contains(end - start) && digits >= 5:
            return Step(.passport, start, end, score: 0.6)
        case .driverLicense?: return Step(.driverLicense, start, whole, score: 0.6)
        default: return nil
        }
    }

    // MARK: Words before

    /// The nearest word before a position that tells what stands there, within a few words, and not beyond another
    /// number or the border of a field.
    func context(before start: Int) -> KnownWord? {
        let limit = max(0, start - Self.bytesBefore)
        var (end, isLicense) = (start, false)
        for count in 1...Self.wordsBefore {
            while end > limit, !wasAny(end - 1, of: .word) {
                end -= 1
                if isBorder(end, isFirst: count == 1) { return nil }
            }
            guard end > limit else { return nil }
            let first = wordStart(end, limit: limit)
            let word = knownWord(first..<end)
            end = first
            switch word {
            case .phone?, .socialSecurity?, .passport?, .birth?, .card?, .driverLicense?, .secret?: return word
            case .license?: isLicense = true
            case .driver? where isLicense: return .driverLicense
            case .version? where count <= 2: return word
            case .driver?, .version?, .month?, .fileSuffix?, nil: break
            }
        }
        return nil
    }

    private func isBorder(_ place: Int, isFirst: Bool) -> Bool {
        switch bytes[place] {
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "{"), UInt8(ascii: "}"), UInt8(ascii: "&"),
            UInt8(ascii: ";"), UInt8(ascii: "|"):
            true
        // A comma between fields has no space behind it, one in a sentence has.
        case UInt8(ascii: ","): !wasAny(place + 1, of: .space)
        case UInt8(ascii: "\n"): !isFirst
        default: false
        }
    }

    /// The beginning of the word that ends there. `dateOfBirth` has three words.
    private func wordStart(_ end: Int, limit: Int) -> Int {
        var start = end - 1
        while start > limit, wasAny(start - 1, of: .word) {
            if wasAny(start, of: .uppercase), wasAny(start - 1, of: .lowercase) { break }
            start -= 1
        }
        return start
    }

    private func knownWord(_ range: Range<Int>) -> KnownWord? {
        var key = KnownWord.Key()
        for letter in bytes[range].prefix(KnownWord.Key.bytes) { key.append(letter) }
        return KnownWord(key, in: words)
    }

    /// The beginning of a month's name that stands before a position, one space away.
    func month(before start: Int) -> Int? {
        guard passed(start - 1) == UInt8(ascii: " "), wasAny(start - 2, of: .word) else { return nil }
        let first = wordStart(start - 1, limit: max(0, start - 12))
        return knownWord(first..<start - 1) == .month ? first : nil
    }

    /// The end of the name of a month.
    func month(at start: Int) -> Int? {
        var (key, end) = (KnownWord.Key(), start)
        while end - start < 10, isAny(end, of: .word) {
            key.append(self[end])
            end += 1
        }
        return KnownWord(key, in: words) == .month ? end : nil
    }

    /// Whether a word is one that ends the names of files and units, and no domain.
    func isFileSuffix(_ range: Range<Int>) -> Bool {
        var key = KnownWord.Key()
        for place in range { key.append(self[place]) }
        return KnownWord(key, in: words) == .fileSuffix
    }
}
