import TextEncoding

extension Language {
    /// The language of a file by its name, then by its first line, then, for C headers, by its words.
    static func detect(path: String, bytes: [UInt8]) -> Language { told(by: path, bytes) ?? .text }

    /// The same; nil where neither tells.
    public static func told(by path: String, _ bytes: [UInt8]) -> Language? {
        let name = path.split(separator: "/").last.map(String.init) ?? path
        if let known = byFilename[name.lowercased()] { return known }
        if ["Dockerfile", "Containerfile"].contains(name.prefix { $0 != "." && $0 != "-" }) { return .dockerfile }
        if name.hasPrefix(".env") { return .ini }
        if let dot = name.lastIndex(of: "."), dot != name.startIndex {
            let suffix = name[name.index(after: dot)...].lowercased()
            if suffix == "h" { return looksLikeCpp(bytes) ? .cpp : .c }
            if let known = byExtension[suffix] { return known }
        }
        if let known = byFirstLine(bytes) { return known }
        let lowercased = name.lowercased()
        return lowercased.contains("dockerfile") || lowercased.contains("containerfile") ? .dockerfile : nil
    }

    /// The language of code without a name: the one whose telling words are met most often, if no other is as likely.
    public static func guess(from bytes: [UInt8]) -> Language {
        if let known = byFirstLine(bytes) { return known }
        let sample = bytes.prefix(16_384)
        if beginsAsSQL(sample) { return .sql }
        let hasSigils = zip(sample, sample.dropFirst()).contains { $0 == Ascii.dollar && Ascii.isLetter($1) }
        let scores = tellingWords.map { language, words in
            words.count { ByteSearch.contains($0, in: sample) }
                + (hasSigils && [.php, .shell].contains(language) ? 1 : 0)
        }
        let best = scores.max() ?? 0
        let candidates = zip(tellingWords, scores).filter { $0.1 == best }.map { $0.0.0 }
        guard best > 0, Set(candidates.map { relatives[$0] ?? $0 }).count == 1 else { return .unrecognised }
        return candidates[0]
    }

    /// Languages that the rules take for another one.
    private static let relatives: [Language: Language] = [.typescript: .javascript, .cpp: .c]

    /// SQL begins with a statement. In the strings of other languages there are statements as well.
    private static func beginsAsSQL(_ sample: ArraySlice<UInt8>) -> Bool {
        let lines = sample.prefix(1_024).split(separator: Ascii.newline).lazy.map { String(decoding: $0, as: UTF8.self).trimmed }
        let word = lines.first { !$0.isEmpty && !$0.hasPrefix("--") }?.split(separator: " ").first?.lowercased() ?? ""
        return ["select", "insert", "update", "create", "alter", "drop"].contains(word)
    }

    private static func byFirstLine(_ bytes: [UInt8]) -> Language? {
        if bytes.starts(with: Array("<?php".utf8)) { return .php }
        guard bytes.starts(with: [Ascii.hash, 33]) else { return nil }
        let line = String(decoding: bytes.prefix(128).prefix { $0 != Ascii.newline }, as: UTF8.self)
        let interpreters: [(String, Language)] = [
            ("python", .python), ("node", .javascript), ("ruby", .ruby), ("perl", .perl), ("php", .php), ("lua", .lua),
            ("swift", .swift), ("Rscript", .r), ("sh", .shell),
        ]
        return interpreters.first { line.contains($0.0) }?.1
    }

    private static func looksLikeCpp(_ bytes: [UInt8]) -> Bool {
        let sample = bytes.prefix(65_536)
        return ["namespace ", "template<", "template <", "std::", "public:", "private:"].contains {
            ByteSearch.contains($0, in: sample)
        }
    }

    /// Words that identify each language. Among related languages the first one wins.
    private static let tellingWords: [(Language, [String])] = [
        (.swift, ["func ", "let ", "var ", "import Foundation", " -> ", "guard ", "init(", "try?", "try!", "??"]),
        (.python, ["def ", "import ", "self.", "elif ", "None", "print(", "__name__", "):\n", "except"]),
        (
            .typescript,
            ["interface ", ": string", ": number", "const ", "=> ", "export ", "===", "private ", " from '", "';\n"]
        ),
        (
            .javascript,
            [
                "function ", "const ", "=> ", "require(", "===", "var ", "console.", "let ", " from '", "';\n",
                "constructor(",
            ]
        ),
        (.go, ["package ", "func ", ":= ", "import (", "err != nil", "fmt.", "defer ", "chan "]),
        (.rust, ["fn ", "let mut ", "impl ", "pub ", "::", "match ", "-> ", "&self", "println!"]),
        (
            .java,
            [
                "public class ", "import java", "public static void", "private ", "(String ", "System.out", "@Override",
                "throws ",
            ]
        ),
        (.csharp, ["using System", "namespace ", "(string ", "Console.", "async Task", "string "]),
        (.cpp, ["#include <", "std::", "namespace ", "template", "cout", "::", "nullptr"]),
        (.c, ["#include <", "#include \"", "int main(", "printf(", "char *", "->", "malloc(", "sizeof"]),
        (.php, ["$this->", "echo ", "$_", "->", "foreach ", "public function "]),
        (.ruby, ["def ", "end\n", "require '", "puts ", " do |", ".each"]),
        (.shell, ["fi\n", "then\n", "echo ", "esac", "done"]),
    ]
}
