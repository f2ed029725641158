import AnalysisKit
import JSON
import TextEncoding

/// One JSON document as common libraries write it.
///
/// A framework that parses a body and writes it anew keeps its meaning and breaks its signature. Written back as the
/// sender does it, the signature fits again, which tells what has happened.
struct JSONForms {
    enum Token {
        case sign(UInt8)
        /// Numbers and words.
        case atom(ArraySlice<UInt8>)
        /// Without its quotes, and with no more escapes than JSON demands.
        case string([UInt8])
    }

    private enum Layout: CaseIterable {
        case compact, spaced, twoBlanks, fourBlanks, tabs

        var name: String {
            switch self {
            case .compact: "without blanks"
            case .spaced: "with a blank behind each comma and colon"
            case .twoBlanks: "indented by two blanks"
            case .fourBlanks: "indented by four blanks"
            case .tabs: "indented by tabs"
            }
        }

        var indent: [UInt8]? {
            switch self {
            case .compact, .spaced: nil
            case .twoBlanks: [32, 32]
            case .fourBlanks: [32, 32, 32, 32]
            case .tabs: [9]
            }
        }
    }

    private enum Escapes: CaseIterable {
        case few, ascii, asciiAndSlashes, slashes, html

        var name: String {
            switch self {
            case .few: ""
            case .ascii: " and other letters than ASCII as \\u…"
            case .asciiAndSlashes: ", slashes as \\/ and other letters than ASCII as \\u…"
            case .slashes: " and slashes as \\/"
            case .html: " and <, > and & as \\u…"
            }
        }
    }

    /// Deeper documents would grow too much when they are indented.
    private static let limits = JSONLimits(depth: 32, stringBytes: .max, values: .max, takesNUL: true, isLenient: true)

    private let tokens: [Token]

    /// The name of the form that fits; nil where none does, and for what is no JSON object or array.
    ///
    /// Blocks, for each form is written and tried.
    static func name(
        of body: [UInt8], interrupt: Interrupt, where fits: ([UInt8]) -> Bool
    ) throws(AgentError) -> String? {
        guard let first = body.first(where: { !Ascii.isSpace($0) }),
            [Ascii.openBrace, Ascii.openBracket].contains(first), let root = try? JSONReader.read(body, limits: limits)
        else { return nil }
        var tokens: [Token] = []
        append(root, of: body, to: &tokens)
        let document = JSONForms(tokens: tokens)
        for layout in Layout.allCases {
            for escapes in Escapes.allCases {
                try interrupt.check()
                if fits(document.written(layout, escapes)) { return layout.name + escapes.name }
            }
        }
        return nil
    }

    private static func append(_ node: JSONNode, of body: [UInt8], to tokens: inout [Token]) {
        switch node.value {
        case .null, .bool, .integer, .number: tokens.append(.atom(body[node.range]))
        case .string(let text): tokens.append(string(text))
        case .array(let elements):
            tokens.append(.sign(Ascii.openBracket))
            for (place, element) in elements.enumerated() {
                if place > 0 { tokens.append(.sign(UInt8(ascii: ","))) }
                append(element, of: body, to: &tokens)
            }
            tokens.append(.sign(Ascii.closeBracket))
        case .object(let members):
            tokens.append(.sign(Ascii.openBrace))
            for (place, member) in members.enumerated() {
                if place > 0 { tokens.append(.sign(UInt8(ascii: ","))) }
                tokens += [string(member.name), .sign(UInt8(ascii: ":"))]
                append(member.value, of: body, to: &tokens)
            }
            tokens.append(.sign(Ascii.closeBrace))
        }
    }

    /// Escaped as JavaScript, Python and PHP do it.
    private static func string(_ text: String) -> Token {
        let short: [UInt8: Character] = [8: "b", 9: "t", 10: "n", 12: "f", 13: "r", 34: "\"", 92: "\\"]
        var bytes: [UInt8] = []
        for byte in text.utf8 {
            if byte >= 32, byte != Ascii.quote, byte != Ascii.backslash {
                bytes.append(byte)
            } else {
                bytes += short[byte].map { Array("\\\($0)".utf8) } ?? unit(UInt16(byte))
            }
        }
        return .string(bytes)
    }

    private func written(_ layout: Layout, _ escapes: Escapes) -> [UInt8] {
        var bytes: [UInt8] = []
        var depth = 0
        func newLine() {
            guard let indent = layout.indent else { return }
            bytes.append(Ascii.newline)
            for _ in 0..<max(0, depth) { bytes += indent }
        }
        for (place, token) in tokens.enumerated() {
            switch token {
            case .atom(let text): bytes += text
            case .string(let text):
                bytes.append(Ascii.quote)
                Self.write(text, escapes, to: &bytes)
                bytes.append(Ascii.quote)
            case .sign(let sign) where sign == Ascii.openBrace || sign == Ascii.openBracket:
                bytes.append(sign)
                depth += 1
                // Nothing stands between the brackets of an empty list.
                if !isClosing(place + 1) { newLine() }
            case .sign(let sign) where sign == 44:
                bytes.append(sign)
                if layout == .spaced { bytes.append(Ascii.space) }
                newLine()
            case .sign(let sign) where sign == 58:
                bytes.append(sign)
                if layout != .compact { bytes.append(Ascii.space) }
            case .sign(let sign):
                depth -= 1
                if !isOpening(place - 1) { newLine() }
                bytes.append(sign)
            }
        }
        return bytes
    }

    private func isClosing(_ place: Int) -> Bool {
        guard place < tokens.count, case .sign(let sign) = tokens[place] else { return false }
        return sign == Ascii.closeBrace || sign == Ascii.closeBracket
    }

    private func isOpening(_ place: Int) -> Bool {
        guard place >= 0, case .sign(let sign) = tokens[place] else { return false }
        return sign == Ascii.openBrace || sign == Ascii.openBracket
    }

    private static func write(_ text: [UInt8], _ escapes: Escapes, to bytes: inout [UInt8]) {
        let escapesSlashes = escapes == .slashes || escapes == .asciiAndSlashes
        let escapesLetters = escapes == .ascii || escapes == .asciiAndSlashes
        guard escapes != .few, text.contains(where: { $0 >= 128 || [38, 47, 60, 62].contains($0) }) else {
            bytes += text
            return
        }
        for scalar in String(decoding: text, as: UTF8.self).unicodeScalars {
            switch scalar {
            case "/" where escapesSlashes: bytes += [Ascii.backslash, Ascii.slash]
            case "<" where escapes == .html, ">" where escapes == .html, "&" where escapes == .html:
                bytes += unit(UInt16(scalar.value))
            case _ where escapesLetters && scalar.value >= 128:
                for half in String(scalar).utf16 { bytes += unit(half) }
            default: bytes += Array(String(scalar).utf8)
            }
        }
    }

    private static func unit(_ value: UInt16) -> [UInt8] {
        Array("\\u".utf8) + Array(Hexadecimal.text([UInt8(value >> 8), UInt8(value & 255)]).utf8)
    }
}
