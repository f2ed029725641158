import AnalysisKit

/// The simple commands of a shell script, as far as a linter must know them: no expansion, no control flow.
struct ShellScript {
    struct Word {
        var text: String
        /// From 1, in the file that holds the script.
        var line: Int
    }

    struct Command {
        var words: [Word] = []
        /// Its output becomes the input of the next command.
        var isPipedOn = false
        /// Its output goes to a file.
        var isRedirected = false

        /// Words that start another command with the words behind them.
        private static let prefixes: Set<String> = [
            "sudo", "exec", "then", "do", "else", "if", "while", "!", "{", "time", "nohup", "command", "env",
        ]

        /// From the program's name on, without `sudo` and `NAME=value`.
        var call: ArraySlice<Word> {
            words.drop { word in
                // An option here is one of `sudo`.
                Self.prefixes.contains(word.text) || word.text.hasPrefix("-")
                    || (word.text.contains("=") && word.text.utf8.first.map(Ascii.isNameStart) ?? false)
            }
        }

        /// The program without its folder; empty where there is none.
        var program: String { call.first?.text.split(separator: "/").last.map(String.init) ?? "" }
        /// The words behind the program.
        var arguments: [String] { call.dropFirst().map(\.text) }
        var line: Int { call.first?.line ?? words.first?.line ?? 1 }

        /// True for `apt-get -y install` and its like: the first argument that is no option.
        func runs(_ names: Set<String>, _ action: String) -> Bool {
            names.contains(program) && arguments.first { !$0.hasPrefix("-") } == action
        }

        /// What stands behind an action such as `install`, without options.
        func operands(of action: String) -> [String] {
            Array(arguments.drop { $0 != action }.dropFirst().filter { !$0.hasPrefix("-") })
        }

        /// Any of these options: a letter alone or among others (`y` of `-qy`), or a long one with or without a value.
        func has(_ options: String...) -> Bool {
            arguments.contains { argument in
                options.contains { option in
                    if option.hasPrefix("--") { return argument == option || argument.hasPrefix(option + "=") }
                    return argument.hasPrefix("-") && !argument.hasPrefix("--") && argument.contains(option)
                }
            }
        }
    }

    private(set) var commands: [Command] = []
    private var command = Command()
    private var word: [UInt8] = []
    private var hasWord = false
    private var skipsWord = false
    private var line: Int

    /// - Parameter line: on which the text begins.
    init(_ text: String, line: Int) {
        self.line = line
        let bytes = Array(text.utf8)
        var position = 0
        while position < bytes.count { position = take(bytes, position) }
        endCommand()
    }

    /// Takes what stands at a position; returns the next one.
    private mutating func take(_ bytes: [UInt8], _ position: Int) -> Int {
        let byte = bytes[position]
        let next = position + 1 < bytes.count ? bytes[position + 1] : 0
        switch byte {
        case Ascii.newline:
            endCommand()
            line += 1
        case Ascii.backslash where next == Ascii.newline:
            endWord()
            line += 1
            return position + 2
        case Ascii.backslash:
            append(next == 0 ? byte : next)
            return position + 2
        case Ascii.apostrophe, Ascii.quote: return takeQuoted(bytes, position)
        case Ascii.hash where !hasWord:
            return bytes[position...].firstIndex(of: Ascii.newline) ?? bytes.count
        case 38 where next == 62:
            return takeRedirection(bytes, position + 1)
        case 62: return takeRedirection(bytes, position)
        // `;`, `&`, `(`, `)`
        case 59, 38, Ascii.openParenthesis, Ascii.closeParenthesis: endCommand()
        // `|`, but not `||`
        case 124:
            endWord()
            command.isPipedOn = next != 124
            endCommand()
            if next == 124 { return position + 2 }
        case _ where Ascii.isSpace(byte): endWord()
        default: append(byte)
        }
        return position + 1
    }

    private mutating func takeQuoted(_ bytes: [UInt8], _ start: Int) -> Int {
        let quote = bytes[start]
        var position = start + 1
        hasWord = true
        while position < bytes.count, bytes[position] != quote {
            if bytes[position] == Ascii.newline { line += 1 }
            if quote == Ascii.quote, bytes[position] == Ascii.backslash, position + 1 < bytes.count {
                position += 1
                if bytes[position] == Ascii.newline { line += 1 }
            }
            word.append(bytes[position])
            position += 1
        }
        return position + 1
    }

    /// `> file`, `2> file`, `>&2`: only the first takes the output away.
    private mutating func takeRedirection(_ bytes: [UInt8], _ start: Int) -> Int {
        let isOfErrors = word == [50]
        if isOfErrors || word == [49] { (word, hasWord) = ([], false) }
        endWord()
        var position = start + 1
        if position < bytes.count, bytes[position] == 62 { position += 1 }
        if position < bytes.count, bytes[position] == 38 {
            position += 1
            while position < bytes.count, Ascii.isDigit(bytes[position]) { position += 1 }
            return position
        }
        if !isOfErrors { command.isRedirected = true }
        skipsWord = true
        return position
    }

    private mutating func append(_ byte: UInt8) {
        word.append(byte)
        hasWord = true
    }

    private mutating func endWord() {
        guard hasWord else { return }
        if !skipsWord { command.words.append(Word(text: String(decoding: word, as: UTF8.self), line: line)) }
        (word, hasWord, skipsWord) = ([], false, false)
    }

    private mutating func endCommand() {
        endWord()
        if !command.words.isEmpty { commands.append(command) }
        command = Command()
    }
}
