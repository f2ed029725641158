public struct PatchError: Error, Sendable, Equatable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) {
        self.description = description
    }
}

/// A unified diff that creates and changes text files. It cannot delete, rename or link a file, or change its mode.
///
/// It has no `diff --git` lines. With them, `git apply` in a subdirectory would skip every file without an error.
public struct Patch: Sendable, Equatable {
    public static let artifactName = "changes.patch"

    /// Sorted by path.
    public private(set) var files: [FilePatch] = []

    public init() {}

    /// Setting a file without hunks removes it.
    public subscript(path: String) -> FilePatch? {
        get { files.first { $0.path == path } }
        set {
            files.removeAll { $0.path == path }
            guard let newValue, !newValue.hunks.isEmpty else { return }
            files.insert(newValue, at: files.firstIndex { $0.path > path } ?? files.count)
        }
    }

    public var text: String { files.map(\.text).joined() }
}

/// The bytes of a line, with its line ending if it has one.
public typealias TextLine = ArraySlice<UInt8>

extension [UInt8] {
    public var textLines: [TextLine] {
        var lines: [TextLine] = []
        var rest = self[...]
        while !rest.isEmpty {
            let end = rest.firstIndex(of: .lineFeed).map { $0 + 1 } ?? count
            lines.append(rest[..<end])
            rest = rest[end...]
        }
        return lines
    }
}

extension UInt8 {
    static var lineFeed: UInt8 { UInt8(ascii: "\n") }
}
