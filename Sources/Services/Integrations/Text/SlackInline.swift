import AnalysisKit

/// The forms inside a line of `mrkdwn`.
enum SlackInline {
    static func plain(_ text: some StringProtocol) -> String {
        String(text).replacing("&lt;", with: "<").replacing("&gt;", with: ">").replacing("&amp;", with: "&")
    }

    static func runs(_ line: Substring) -> [RichText.Run] { runs(Array(line)[...], RichText.Style(), marks: "*_~`") }

    /// - Parameter marks: those that no style around has opened.
    private static func runs(_ text: ArraySlice<Character>, _ style: RichText.Style, marks: String) -> [RichText.Run] {
        var runs: [RichText.Run] = []
        var plainText = ""
        // A mark that was not closed once is not closed later either.
        var open = Set(marks + "<")
        func endPlainText() {
            if !plainText.isEmpty { runs.append(RichText.Run(text: plain(plainText), style: style)) }
            plainText = ""
        }
        var position = text.startIndex
        while position < text.endIndex {
            let mark = text[position]
            guard open.contains(mark), mark == "<" || canOpen(text, at: position) else {
                plainText.append(mark)
                position += 1
                continue
            }
            guard let end = end(of: mark, in: text, after: position) else {
                open.remove(mark)
                continue
            }
            endPlainText()
            let inner = text[(position + 1)..<end]
            if mark == "<" {
                runs.append(link(String(inner), style))
            } else {
                var inside = style
                switch mark {
                case "*": inside.isBold = true
                case "_": inside.isItalic = true
                case "~": inside.isStruck = true
                default: inside.isCode = true
                }
                let rest = mark == "`" ? "" : marks.filter { $0 != mark }
                runs += self.runs(inner, inside, marks: rest)
            }
            position = end + 1
        }
        endPlainText()
        return runs
    }

    /// Marks touch a word on their inner side and none on the other.
    private static func canOpen(_ text: ArraySlice<Character>, at position: Int) -> Bool {
        let isAfterWord = position > text.startIndex && isWord(text[position - 1])
        return !isAfterWord && position + 2 < text.endIndex && text[position + 1] != " "
    }

    private static func isWord(_ character: Character) -> Bool { character.isLetter || character.isNumber }

    private static func end(of mark: Character, in text: ArraySlice<Character>, after start: Int) -> Int? {
        if mark == "<" { return text[(start + 1)...].firstIndex(of: ">") }
        return text.indices.dropFirst(start + 2 - text.startIndex).first { place in
            text[place] == mark && text[place - 1] != " "
                && (place + 1 == text.endIndex || !isWord(text[place + 1]))
        }
    }

    /// `https://example.com|words`, `@U024BE7LH|ada`, `#C024BE7LR|general`, `!here`
    private static func link(_ text: String, _ style: RichText.Style) -> RichText.Run {
        let (target, words) = text.halves(at: "|") ?? (text, "")
        switch target.first {
        case "@", "#", "!":
            let sign = target.first == "!" ? "@" : String(target.prefix(1))
            let name = words.isEmpty ? String(target.dropFirst()) : words
            return RichText.Run(text: name.hasPrefix(sign) ? name : sign + name, style: style)
        default:
            var linked = style
            linked.link = plain(target)
            return RichText.Run(text: plain(words.isEmpty ? target : words), style: linked)
        }
    }
}
