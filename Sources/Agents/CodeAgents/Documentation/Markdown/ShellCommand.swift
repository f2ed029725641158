import TextEncoding

/// One command of a shell script, split into words as a shell does, but with nothing put in for variables.
struct ShellCommand: Sendable, Equatable {
    var words: [String]
    /// From 1, in the script.
    var line: Int

    /// The commands of a script or of a session. Of a session, where some lines begin with a prompt, only those count.
    static func all(in script: String) -> [ShellCommand] {
        let lines = script.split(separator: "\n", omittingEmptySubsequences: false)
        let prompt = ["$ ", "% ", "❯ ", "> "].first { prompt in lines.contains { $0.hasPrefix(prompt) } }
        let isSession = prompt != nil
        var reader = Reader()
        for (place, line) in lines.enumerated() {
            let isContinued = reader.isOpen
            if let prompt, !isContinued, !line.hasPrefix(prompt) { continue }
            reader.take(isSession && !isContinued ? line.dropFirst(2) : line, number: place + 1)
        }
        reader.endCommand()
        return reader.commands
    }

    private struct Reader {
        var commands: [ShellCommand] = []
        private var words: [String] = []
        private var word: String?
        private var quote: Character?
        private var line = 1
        /// The line that ends the text which is given to a command.
        private var textEnd: String?
        private var isContinued = false

        /// The next line belongs to what has begun.
        var isOpen: Bool { isContinued || quote != nil || textEnd != nil }

        mutating func take(_ text: Substring, number: Int) {
            if let end = textEnd {
                if text.trimmed == end { textEnd = nil }
                return
            }
            if !isOpen { line = number }
            isContinued = false
            var characters = Array(text)[...]
            while let character = characters.popFirst() {
                if let open = quote {
                    if character == open { quote = nil } else { word = (word ?? "") + String(character) }
                    continue
                }
                switch character {
                case "\\":
                    guard let next = characters.popFirst() else {
                        isContinued = true
                        continue
                    }
                    word = (word ?? "") + String(next)
                case "\"", "'":
                    quote = character
                    word = word ?? ""
                case " ", "\t", "\r", "\r\n": endWord()
                case "#" where word == nil: characters = []
                case ";", "|", "&", "(", ")": endCommand()
                case "<", ">":
                    endWord()
                    words.append(String(character))
                default: word = (word ?? "") + String(character)
                }
            }
            if quote != nil {
                word = (word ?? "") + "\n"
            } else if !isContinued {
                endCommand()
            }
        }

        private mutating func endWord() {
            if let word { words.append(word) }
            word = nil
        }

        mutating func endCommand() {
            endWord()
            // `<<EOF`
            if let mark = words.firstIndex(of: "<"), mark + 2 < words.count, words[mark + 1] == "<",
                words[mark + 2] != "<"
            {
                textEnd = words[mark + 2].trimmed.filter { $0 != "-" }
            }
            if !words.isEmpty { commands.append(ShellCommand(words: words, line: line)) }
            words = []
        }
    }
}
