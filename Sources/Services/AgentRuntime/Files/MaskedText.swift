import AnalysisKit
import Patches
import TextEncoding

/// A file as a model reads it. It has the lines of the file, and only the masked ones differ. So a patch that avoids
/// those applies to the file itself.
struct MaskedText: Sendable, Codable {
    private(set) var text = ""
    /// Counted from 0.
    private(set) var maskedLines: Set<Int> = []

    static let placeholder = "[value masked]"
    private static let credentialFiles: Set<String> = [
        ".my.cnf", ".netrc", ".npmrc", ".pypirc", ".pgpass", ".htpasswd", ".git-credentials", "credentials",
    ]

    init(_ bytes: [UInt8], path: String) {
        let masksAllValues = Self.isCredentialFile(path) || Self.isKeyFile(path)
        let lines = bytes.textLines
        let secretData = Self.kubernetesSecretData(in: lines)
        let scanned = Array(SecretScanner.masked(String(decoding: bytes, as: UTF8.self)).utf8).textLines
        let possible = PossibleSecrets(original: lines, scanned: scanned)
        for (index, line) in lines.enumerated() {
            var shown = index < scanned.count ? possible.masked(scanned[index]) : ""
            if masksAllValues, !shown.trimmed.isEmpty {
                let name = shown.prefix { $0.isUppercase || $0.isNumber || $0 == "_" }
                shown = (shown.hasPrefix(name + "=") ? name + "=" : "") + Self.placeholder
            } else if secretData.contains(index) {
                shown = (shown.firstRange(of: ": ").map { shown[..<$0.upperBound] } ?? "") + Self.placeholder
            }
            append(shown.printable, for: line, at: index)
        }
    }

    /// Files in which any value may be a secret, however it looks.
    static func isCredentialFile(_ path: String) -> Bool {
        let name = PatchPath.components(path).last?.lowercased() ?? ""
        let isExample = ["example", "sample", "template", "dist"].contains { name.contains($0) }
        return !isExample && (name.hasPrefix(".env") || name.hasSuffix(".env") || credentialFiles.contains(name))
    }

    /// The file with the letters and digits of its secrets overwritten, so that it still parses. Other than a model's
    /// view, it keeps hashes and similar words that only may be secrets, because builds and tests depend on them.
    static func overwritingSecrets(in file: SourceFile) -> [UInt8] {
        var bytes = file.bytes
        let lines = bytes.textLines
        var ranges = SecretScanner.maskedRanges(
            in: bytes, unquotedValues: !file.language.isProgramming || file.language == .shell)
        // The name alone also fits scripts and build files, such as `tokenizer/Makefile`.
        if file.path.hasSuffix(".key") || isKeyFile(file.path) && bytes.split(whereSeparator: Ascii.isSpace).count == 1
        {
            ranges = [bytes.indices]
        }
        for line in kubernetesSecretData(in: lines).map({ lines[$0] }) {
            ranges.append((line.firstIndex(of: UInt8(ascii: ":")) ?? line.startIndex)..<line.endIndex)
        }
        for index in ranges.joined() where Ascii.isLetter(bytes[index]) || Ascii.isDigit(bytes[index]) {
            // Zeros are valid in Base64, in hexadecimal text and after an escape such as `\x`.
            if index == 0 || bytes[index - 1] != Ascii.backslash { bytes[index] = UInt8(ascii: "0") }
        }
        return bytes
    }

    /// Files that are one secret.
    private static func isKeyFile(_ path: String) -> Bool {
        let names = PatchPath.components(path.lowercased())
        let name = names.last ?? ""
        let isPlain = !name.dropFirst().contains(".") || name.hasSuffix(".txt")
        let isNamed = names.suffix(2).contains { part in ["secret", "password", "token"].contains { part.contains($0) }
        }
        return name.hasSuffix(".key") || isPlain && isNamed && !path.contains("://")
    }

    private static func kubernetesSecretData(in lines: [TextLine]) -> Set<Int> {
        var found: Set<Int> = []
        for document in lines.split(whereSeparator: { $0.starts(with: "---".utf8) })
        where document.contains(where: { $0.withoutEnding.elementsEqual("kind: Secret".utf8) }) {
            for start in document.indices where ["data:", "stringData:"].contains(lines[start].content) {
                found.formUnion(document[(start + 1)...].prefix { $0.first.map(Ascii.isSpace) == true }.indices)
            }
        }
        return found
    }

    var lines: [TextLine] { Array(text.utf8).textLines }

    /// Also masks what the privacy policy removes. Masked lines that look equal get their line number, so that a model
    /// cannot exchange them unnoticed.
    func redacted(by redact: (String) -> String) -> MaskedText {
        guard !maskedLines.isEmpty || redact(text) != text else { return self }
        var result = self
        result.text = ""
        let lines = lines
        let redacted = lines.map { redact($0.content) }
        let counts = Dictionary(redacted.map { ($0, 1) }, uniquingKeysWith: +)
        for (index, shown) in redacted.enumerated() {
            let isAmbiguous = counts[shown] != 1 && (maskedLines.contains(index) || shown != lines[index].content)
            result.append(isAmbiguous ? "\(shown) [masked line \(index + 1)]" : shown, for: lines[index], at: index)
        }
        return result
    }

    /// Invalid UTF-8 and control characters also make a line masked, because a result cannot carry them.
    private mutating func append(_ shown: String, for line: TextLine, at index: Int) {
        if !shown.utf8.elementsEqual(line.withoutEnding) { maskedLines.insert(index) }
        text += shown.isEmpty && maskedLines.contains(index) ? Self.placeholder : shown
        text += String(decoding: line[line.withoutEnding.endIndex...], as: UTF8.self)
    }
}

extension TextLine {
    var withoutEnding: TextLine {
        guard last == Ascii.newline else { return self }
        return dropLast(dropLast().last == Ascii.carriageReturn ? 2 : 1)
    }

    var content: String { String(decoding: withoutEnding, as: UTF8.self) }
}
