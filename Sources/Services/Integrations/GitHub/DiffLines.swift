import JSON
import TextEncoding

/// The lines of the new files that a diff shows. Only those can have a review comment.
struct DiffLines: Sendable {
    private var hunks: [String: [Range<Int>]] = [:]

    init() {}

    /// From GitHub's list of a pull request's files.
    init(files: [JSONValue]) {
        for file in files {
            guard let name = file.text("filename"), let patch = file.text("patch") else { continue }
            hunks[name] = Array(patch.utf8).split(separator: 10).compactMap(Self.hunk)
        }
    }

    /// From the output of `git diff`.
    init(diff: [UInt8]) {
        var (name, isHeader) = (String?.none, false)
        for line in diff.split(separator: 10) {
            if line.starts(with: "diff --git ".utf8) {
                (name, isHeader) = (nil, true)
            } else if isHeader, line.starts(with: "+++ b/".utf8) {
                name = String(decoding: line.dropFirst(6), as: UTF8.self).trimmed
            } else if let range = Self.hunk(line) {
                isHeader = false
                if let name { hunks[name, default: []].append(range) }
            }
        }
    }

    func contains(_ path: String, line: Int) -> Bool { hunks[path]?.contains { $0.contains(line) } == true }

    /// `@@ -1,4 +1,5 @@`
    private static func hunk(_ line: ArraySlice<UInt8>) -> Range<Int>? {
        guard line.starts(with: "@@ -".utf8) else { return nil }
        let words = String(decoding: line.prefix(80), as: UTF8.self).split(separator: " ")
        guard words.count >= 3 else { return nil }
        let numbers = words[2].dropFirst().split(separator: ",").compactMap { UInt32($0) }.map { Int($0) }
        return numbers.first.map { $0..<$0 + (numbers.count > 1 ? numbers[1] : 1) }
    }
}
