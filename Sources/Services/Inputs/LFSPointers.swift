import AnalysisKit
import FoundationEssentials
import Glibc

/// The small text files that Git LFS keeps in place of large ones. All functions block.
enum LFSPointers {
    private static let firstLine = "version https://git-lfs.github.com/spec/v1"
    private static let keys = ["oid sha256:", "size ", "ext-"]
    private static let sizes = 120..<1_024
    private static let namesShown = 3

    static func isPointer(_ path: String) -> Bool {
        var status = stat()
        guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG, sizes.contains(Int(status.st_size)),
            let content = FileManager.default.contents(atPath: path), content.starts(with: firstLine.utf8)
        else { return false }
        // A script must not escape a scan by starting like a pointer.
        let lines = String(decoding: content.dropFirst(firstLine.utf8.count), as: UTF8.self).split(
            whereSeparator: \.isNewline)
        return lines.allSatisfy { line in
            keys.contains { line.hasPrefix($0) } && line.allSatisfy { $0.isLetter || $0.isNumber || " :-".contains($0) }
        }
    }

    /// Removes the pointers from a fetched directory, so that no agent takes one for its file.
    /// - Returns: what the report lists as unchecked.
    static func remove(below directory: String) -> [String] {
        let paths = (try? FileManager.default.subpathsOfDirectory(atPath: directory)) ?? []
        let pointers = paths.filter { isPointer("\(directory)/\($0)") }.sorted()
        guard !pointers.isEmpty else { return [] }
        for path in pointers { unlink("\(directory)/\(path)") }
        let names = pointers.prefix(namesShown).joined(separator: ", ") + (pointers.count > namesShown ? ", …" : "")
        return ["\(Grouped.many(pointers.count, "Git LFS file")) (not fetched: \(names))"]
    }
}
