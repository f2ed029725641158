import AnalysisKit
import ArgumentParser
import Node

/// Accepts other spellings of command names, and suggests a command for a name that it does not know.
enum CommandSpelling {
    private static let synonyms = [
        ["show", "get", "describe"], ["remove", "delete", "rm"], ["list", "ls"], ["change", "edit", "update"],
        ["create", "add"],
    ]

    /// - Returns: the arguments, with the commands' own names.
    static func normalized(
        _ arguments: [String], commands: [any ParsableCommand.Type]
    ) throws(CommandFailure) -> [String] {
        var words = arguments
        var place = words.first == "help" ? 1 : 0
        let start = place
        var candidates = commands
        var named: (any ParsableCommand.Type)?
        while place < words.count, !words[place].hasPrefix("-"), words[place] != "help" {
            let word = words[place]
            if place == start + 1, ["queues", "workers", "teams"].contains(words[start]),
                spellings(of: word).contains("list")
            {
                words.remove(at: place)
                break
            }
            guard !candidates.isEmpty else { break }
            guard let command = command(named: word, among: candidates) else {
                if named?.configuration.defaultSubcommand != nil { break }
                throw unknown(word, after: ["amas"] + words[start..<place], among: candidates)
            }
            words[place] = command._commandName
            candidates = command.configuration.subcommands
            named = command
            place += 1
        }
        if let named { words = expandingJSONFlag(in: words, for: named.configuration.defaultSubcommand ?? named) }
        return ["backtest", "task", "usage"].contains(words.first) ? namingWorkerVersion(in: words) : words
    }

    /// `--json` is `-o json`, except for a command that has such a flag itself.
    private static func expandingJSONFlag(in words: [String], for command: any ParsableCommand.Type) -> [String] {
        guard let place = words.prefix(while: { $0 != "--" }).firstIndex(of: "--json") else { return words }
        let help = command.helpMessage(columns: .max / 2)
        guard help.contains("\n  -o, --output"), !help.contains("\n  --json ") else { return words }
        return words[..<place] + ["--output", "json"] + words[(place + 1)...]
    }

    /// Otherwise `amas task resume ID --version v2` would print the version of amas, and succeed without resuming.
    private static func namingWorkerVersion(in words: [String]) -> [String] {
        var words = words
        for place in words.indices.prefix(while: { words[$0] != "--" }) {
            let hasValue = place + 1 < words.count && !words[place + 1].hasPrefix("-")
            if words[place].hasPrefix("--version=") || (words[place] == "--version" && hasValue) {
                words[place] = "--worker-" + words[place].dropFirst(2)
            }
        }
        return words
    }

    private static func command(
        named word: String, among commands: [any ParsableCommand.Type]
    ) -> (any ParsableCommand.Type)? {
        for name in spellings(of: word) {
            let match = commands.first { $0._commandName == name || $0.configuration.aliases.contains(name) }
            if let match { return match }
        }
        return nil
    }

    /// The word itself comes first.
    private static func spellings(of word: String) -> [String] {
        var spellings = [word, word + "s"]
        if word.hasSuffix("s") { spellings.append(String(word.dropLast())) }
        if word.hasSuffix("y") { spellings.append(word.dropLast() + "ies") }
        return spellings + (synonyms.first { $0.contains(word) } ?? [])
    }

    private static func unknown(
        _ word: String, after parents: [String], among commands: [any ParsableCommand.Type]
    ) -> CommandFailure {
        let parent = parents.joined(separator: " ")
        let remedy =
            suggestion(for: word, among: commands).map { "did you mean \"\(parent) \($0)\"?" }
            ?? "\(parent) --help lists the commands"
        return CommandFailure(code: .usage, message: "\(parent) has no command \"\(word)\"; \(remedy)")
    }

    /// A subcommand with that name, or else the command with the most similar name.
    private static func suggestion(for word: String, among commands: [any ParsableCommand.Type]) -> String? {
        if let parent = commands.first(where: { $0.configuration.subcommands.contains { $0._commandName == word } }) {
            return "\(parent._commandName) \(word)"
        }
        let nearest = Spelling.nearest(to: word, among: commands.flatMap { spellings(of: $0._commandName) })
        return nearest.flatMap { command(named: $0, among: commands)?._commandName }
    }
}
