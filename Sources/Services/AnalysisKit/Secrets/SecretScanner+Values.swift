import Glibc

extension SecretScanner {
    /// Endings of names whose values are secret, without `_` and `-`, in lower case.
    private static let tellingNames = [
        "password", "passwd", "pwd", "passphrase", "secret", "token", "apikey", "accesskey", "secretkey", "privatekey",
        "authkey", "encryptionkey", "signingkey", "masterkey", "secretkeybase", "jwtkey", "hmackey", "dbpass",
    ].map { Array($0.utf8) }

    /// What made-up values have in them, in lower case.
    private static let placeholders = [
        "example", "sample", "dummy", "changeme", "change_me", "change-me", "placeholder", "your_", "your-", "yourpass",
        "xxxx", "redacted", "****", "....", "fixme", "replace", "insert", "password", "passwd", "secret", "12345678",
        "abcdefgh", "00000000", "null", "none", "undefined", "test",
    ].map { Array($0.utf8) }

    private static let bearer = Array("bearer".utf8)
    private static let valueAttribute = Array(" value=".utf8)
    private static let closingTag = Array("</".utf8)
    private static let shortestBearerToken = 20
    private static let longestName = 64
    private static let valueLength = 8...256

    /// A value with the looks of a secret, behind a name that says it is one: `api_key = "…"`, `"password": "…"`.
    func assignedSecret(name: Range<Int>) -> Secret? {
        if let token = bearerToken(after: name) {
            return Secret(rule: SecretPattern.assigned, range: token, publicPrefix: 0)
        }
        guard let kind = tellingKind(name), let value = markupValue(after: name) ?? value(after: name) else { return nil }
        guard Self.valueLength.contains(value.count), looksSecret(value, isPassword: kind) else { return nil }
        return Secret(rule: SecretPattern.assigned, range: value, publicPrefix: 0)
    }

    /// An opaque token in an `Authorization` header. One in a known format is left to the rule of that format.
    private func bearerToken(after name: Range<Int>) -> Range<Int>? {
        guard name.count == Self.bearer.count, byte(name.upperBound) == Ascii.space,
            bytes[name].lazy.map(Ascii.lowercased).elementsEqual(Self.bearer) else { return nil }
        let token = (name.upperBound + 1..<range.upperBound).prefix {
            Ascii.isLetter(bytes[$0]) || Ascii.isDigit(bytes[$0]) || "-._~+/=".utf8.contains(bytes[$0])
        }
        guard token.count >= Self.shortestBearerToken, looksSecret(token, isPassword: false) else { return nil }
        return secret(at: token.lowerBound, byte: bytes[token.lowerBound]) == nil ? token : nil
    }

    /// The value in `<password>…</password>` or `<property name="password" value="…"/>`.
    private func markupValue(after name: Range<Int>) -> Range<Int>? {
        let next = name.upperBound + 1
        if isQuote(name.upperBound), matches(Self.valueAttribute, at: next) {
            return openingQuote(at: next + Self.valueAttribute.count).flatMap(quotedValue)
        }
        guard byte(name.upperBound) == UInt8(ascii: ">") else { return nil }
        let text = (next..<range.upperBound).prefix(Self.valueLength.upperBound).prefix {
            bytes[$0] > Ascii.space && bytes[$0] != UInt8(ascii: "<")
        }
        return matches(Self.closingTag, at: text.upperBound) ? text : nil
    }

    /// Nil for an ordinary name; else whether it names something that people think up.
    private func tellingKind(_ name: Range<Int>) -> Bool? {
        guard name.count >= 3, name.count <= Self.longestName else { return nil }
        switch Ascii.lowercased(bytes[name.upperBound - 1]) {
        // The last letters of the telling names: most words end here.
        case 100, 101, 110, 115, 116, 121: break
        default: return nil
        }
        let plain = name.compactMap { position -> UInt8? in
            let byte = bytes[position]
            return byte == 95 || byte == 45 ? nil : Ascii.lowercased(byte)
        }
        guard
            let ending = Self.tellingNames.first(where: { plain.count >= $0.count && plain.suffix($0.count) == $0[...] }
            )
        else { return nil }
        return ByteSearch.contains("pass", in: ending) || ending.elementsEqual("pwd".utf8)
    }

    /// The value behind `=`, `:`, `:=` or `=>`, over the closing quote of the name and a type annotation.
    private func value(after name: Range<Int>) -> Range<Int>? {
        var next = name.upperBound
        if isQuote(next) {
            next += 1
            // `define("NAME", "value")` and `getenv("NAME", "default")`.
            if byte(next) == UInt8(ascii: ","), byte(name.lowerBound - 2) == Ascii.openParenthesis {
                return openingQuote(at: skipSpaces(next + 1)).flatMap(quotedValue)
            }
            if byte(next) == Ascii.closeBracket { next += 1 }
        }
        next = skipSpaces(next)
        var signs = 0
        while signs < 2, byte(next) == 61 || byte(next) == 58 || (signs == 1 && byte(next) == 62) {
            signs += 1
            next += 1
        }
        // In `${PASSWORD:?message}` an error message follows.
        guard byte(next) != UInt8(ascii: "?") || byte(next - 1) != UInt8(ascii: ":") else { return nil }
        // `==` compares, `::` names.
        guard signs == 1 || (signs == 2 && byte(next - 1) != byte(next - 2)) else { return nil }
        let isAssignment = byte(next - 1) == UInt8(ascii: "=")
        next = skipSpaces(next)
        if signs == 1, !isAssignment, Ascii.isNameStart(byte(next)), let behind = typeAnnotation(from: next) {
            next = behind
        }
        if let quote = openingQuote(at: isAssignment ? skipLineWrap(next) : next) { return quotedValue(from: quote) }
        return unquotedValues ? unquotedValue(from: next, name: name) : nil
    }

    /// Formatters move a long literal to the next line, in Python within parentheses.
    private func skipLineWrap(_ start: Int) -> Int {
        var next = start
        if byte(next) == Ascii.openParenthesis { next += 1 }
        if byte(next) == Ascii.carriageReturn { next += 1 }
        return byte(next) == Ascii.newline ? skipSpaces(next + 1) : start
    }

    /// The quote of a literal that starts here, possibly with a prefix as in `b"…"`.
    private func openingQuote(at start: Int) -> Int? {
        let quote = "bru@".utf8.contains(byte(start)) ? start + 1 : start
        return isQuote(quote) ? quote : nil
    }

    private func unquotedValue(from start: Int, name: Range<Int>) -> Range<Int>? {
        var end = start
        while byte(end) > Ascii.space, end - start <= Self.valueLength.upperBound { end += 1 }
        // In a query, a connection string or an argument list, punctuation separates the values.
        let isInList = "?&;,({".utf8.contains(byte(name.lowerBound - 1))
        if !isInList, Self.valueLength.contains(end - start) {
            let next = byte(skipSpaces(end))
            let endsLine = next < Ascii.space || next == Ascii.hash
            let word = CandidateValue(bytes[start..<end])
            if word.isRandom { return start..<end }
            if endsLine, !(start..<end).contains(where: isQuote), !",;".utf8.contains(byte(end - 1)), !word.isCode,
                looksSecret(start..<end, isPassword: false)
            {
                return start..<end
            }
        }
        let value = (start..<end).prefix { !isQuote($0) && !",;".utf8.contains(bytes[$0]) }
        let candidate = CandidateValue(bytes[value])
        let isCode = bytes[value].contains { "()&".utf8.contains($0) } || (candidate.isCode && !candidate.mixesDigits)
        return isCode ? nil : value
    }

    /// `: String = ` and its like; the position of the value, if it is one.
    private func typeAnnotation(from start: Int) -> Int? {
        var next = start
        while next < range.upperBound, next - start < 40, Ascii.isName(bytes[next]) || byte(next) == 63 { next += 1 }
        next = skipSpaces(next)
        guard byte(next) == 61, byte(next + 1) != 61 else { return nil }
        // In `key: a=b` the equals sign is part of the value.
        guard byte(next - 1) == Ascii.space || isQuote(skipSpaces(next + 1)) else { return nil }
        return skipSpaces(next + 1)
    }

    private func quotedValue(from quote: Int) -> Range<Int>? {
        let mark = bytes[quote]
        var end = quote + 1
        while end < range.upperBound, bytes[end] != mark {
            guard bytes[end] > 32, end - quote <= Self.valueLength.upperBound else { return nil }
            // A raw string may end with a backslash.
            let escapes = bytes[end] == Ascii.backslash && byte(end + 2) > Ascii.space
            end += escapes ? 2 : 1
        }
        return end < range.upperBound ? quote + 1..<end : nil
    }

    /// Random-looking rather than a word, a path, a reference or a template.
    private func looksSecret(_ value: Range<Int>, isPassword: Bool) -> Bool {
        let candidate = CandidateValue(bytes[value])
        if candidate.isRandom { return true }
        var hasDigit = false
        var hasLetter = false
        var hasOther = false
        for byte in bytes[value] {
            if Ascii.isDigit(byte) {
                hasDigit = true
            } else if Ascii.isLetter(byte) {
                hasLetter = true
            } else if byte != 95, byte != 45, byte != 46 {
                hasOther = true
            }
        }
        if bytes[value].contains(where: { "$%<>{}\\".utf8.contains($0) }), !hasDigit || candidate.isTemplate {
            return false
        }
        guard hasLetter, hasDigit || (isPassword && hasOther), !isPlaceholder(value) else { return false }
        guard byte(value.lowerBound) != 47, byte(value.lowerBound) != 46, !isReference(value) else { return false }
        return entropy(value) >= (isPassword ? 2.5 : 3.2)
    }

    /// Words joined by signs, with at most two digits behind each: `auth_token_v2`, `kSecretName`, `config.token`.
    private func isReference(_ value: Range<Int>) -> Bool {
        var letters = 0
        var digits = 0
        for position in value {
            let byte = bytes[position]
            if Ascii.isLetter(byte) {
                if digits > 0 { return false }
                letters += 1
            } else if Ascii.isDigit(byte) {
                digits += 1
                if letters == 0 || digits > 2 { return false }
            } else if byte == 95 || byte == 45 || byte == 46 || byte == 58 || byte == 47 {
                letters = 0
                digits = 0
            } else {
                return false
            }
        }
        return true
    }

    func isPlaceholder(_ value: Range<Int>) -> Bool {
        let lowercased = bytes[value].map(Ascii.lowercased)
        return Self.placeholders.contains { ByteSearch.first($0, in: lowercased) != nil }
    }

    /// Shannon's entropy of the bytes, in bits per byte.
    func entropy(_ value: Range<Int>) -> Double {
        var counts = [Int](repeating: 0, count: 256)
        for byte in bytes[value] { counts[Int(byte)] += 1 }
        let total = Double(value.count)
        return counts.reduce(0) { sum, count in
            guard count > 0 else { return sum }
            let share = Double(count) / total
            return sum - share * log2(share)
        }
    }

    private func byte(_ position: Int) -> UInt8 {
        position >= range.lowerBound && position < range.upperBound ? bytes[position] : 0
    }

    private func isQuote(_ position: Int) -> Bool {
        [Ascii.quote, Ascii.apostrophe, Ascii.backtick].contains(byte(position))
    }

    private func skipSpaces(_ start: Int) -> Int {
        var next = start
        while byte(next) == Ascii.space || byte(next) == 9 { next += 1 }
        return next
    }
}
