import AnalysisKit

/// The content of a string literal, split into text and the places where values are inserted.
struct TextTemplate {
    struct Slot {
        /// The text since the previous slot.
        var before: String
        /// The interpolated expression, the name or index in `{…}`, or the conversion letter of `%s`.
        var content: String
        /// In the file, in bytes.
        var offset: Int
    }

    enum Syntax {
        case plain
        /// The interpolation of the file's language.
        case interpolated
        /// `%s`, `%(name)s`
        case percent
        /// `{}`, `{0}`, `{name}`
        case braces
    }

    private(set) var slots: [Slot] = []
    /// The text after the last slot.
    private(set) var tail = ""

    init(_ view: CodeView, at position: Int, _ syntax: Syntax) {
        let bytes = Self.content(of: view.bytes(position))
        let language = view.file.language
        var start = bytes.startIndex
        var next = start
        while next < bytes.endIndex {
            let usesBraces = syntax == .braces || (syntax == .interpolated && [.python, .csharp].contains(language))
            let isDoubled = next + 1 < bytes.endIndex && bytes[next] == bytes[next + 1]
            if isDoubled, bytes[next] == (usesBraces ? Ascii.openBrace : UInt8(ascii: "%")) {
                next += 2
                continue
            }
            let slot: (content: Range<Int>, end: Int)? =
                switch syntax {
                case .plain: nil
                case .percent: Self.conversion(bytes[next...])
                case .braces, .interpolated:
                    usesBraces ? Self.bracketed(bytes[next...], "{") : Self.interpolation(bytes[next...], language)
                }
            guard let slot else {
                next += 1
                continue
            }
            slots.append(
                Slot(
                    before: String(decoding: bytes[start..<next], as: UTF8.self),
                    content: String(decoding: bytes[slot.content], as: UTF8.self), offset: next))
            (start, next) = (slot.end, slot.end)
        }
        tail = String(decoding: bytes[start...], as: UTF8.self)
    }

    /// Without prefix letters and quotes.
    private static func content(of literal: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let quoted = literal.drop { ![Ascii.quote, Ascii.apostrophe, Ascii.backtick].contains($0) }
        guard let quote = quoted.first else { return literal }
        let marks = quoted.count >= 6 && quoted.prefix(3).allSatisfy { $0 == quote } ? 3 : 1
        return quoted.dropFirst(marks).dropLast(marks)
    }

    private static func interpolation(_ bytes: ArraySlice<UInt8>, _ language: Language) -> (Range<Int>, Int)? {
        let openings: [String] =
            switch language {
            case .swift: ["\\("]
            case .ruby: ["#{"]
            case .unrecognised: ["\\(", "#{", "${", "{"]
            case .php: ["{$", "${"]
            default: ["${"]
            }
        if let slot = openings.lazy.compactMap({ bracketed(bytes, $0) }).first { return slot }
        guard [.php, .kotlin, .shell, .unrecognised].contains(language), bytes.first == Ascii.dollar,
            bytes.dropFirst().first.map(Ascii.isNameStart) == true
        else { return nil }
        let name = bytes.dropFirst().prefix(while: Ascii.isName)
        return (bytes.startIndex..<name.endIndex, name.endIndex)
    }

    private static func bracketed(_ bytes: ArraySlice<UInt8>, _ opening: String) -> (Range<Int>, Int)? {
        guard bytes.starts(with: opening.utf8) else { return nil }
        let (open, close) =
            opening == "\\(" ? (Ascii.openParenthesis, Ascii.closeParenthesis) : (Ascii.openBrace, Ascii.closeBrace)
        var depth = 1
        let start = bytes.startIndex + opening.utf8.count
        for position in start..<min(bytes.endIndex, start + 400) {
            depth += bytes[position] == open ? 1 : bytes[position] == close ? -1 : 0
            if depth == 0 { return (start..<position, position + 1) }
        }
        return nil
    }

    private static func conversion(_ bytes: ArraySlice<UInt8>) -> (Range<Int>, Int)? {
        guard bytes.first == UInt8(ascii: "%") else { return nil }
        var rest = bytes.dropFirst().prefix(64)
        if rest.first == Ascii.openParenthesis { rest = rest.drop { $0 != Ascii.closeParenthesis }.dropFirst() }
        rest = rest.drop { Ascii.isDigit($0) || ".-+$[]*".utf8.contains($0) }
        guard let letter = rest.first, Ascii.isLetter(letter) else { return nil }
        return (rest.startIndex..<(rest.startIndex + 1), rest.startIndex + 1)
    }
}
