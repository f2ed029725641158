import FoundationEssentials
import Glibc
import TextEncoding

/// Turns the untrusted name of a stored file into a path on this machine.
enum LocalFileName {
    /// File systems take 255 bytes, which must also hold the extension, a number and the suffix of a draft.
    private static let stemBytes = 180
    private static let extensionBytes = 20

    /// Without what has a meaning to a file system, a shell or a terminal. A long name keeps its extension.
    static func safe(_ text: String) -> String {
        var name = ""
        for character in text {
            let isPlain = character.isLetter || character.isNumber || "-_. +".contains(character)
            name.append(isPlain ? character : "-")
        }
        // Such a name would be a directory, hidden, or read as an option.
        if name.isEmpty || name.hasPrefix(".") || name.hasPrefix("-") { name = "file\(name)" }
        guard let dot = name.lastIndex(of: "."), name[dot...].utf8.count <= extensionBytes else {
            return name.cut(toBytes: stemBytes)
        }
        return String(name[..<dot]).cut(toBytes: stemBytes) + String(name[dot...])
    }

    /// A path in the directory at which nothing exists. A name that is taken gets a number, as in `2-report.pdf`.
    static func unusedPath(for text: String, in directory: String) -> String {
        let name = safe(text)
        var path = "\(directory)/\(name)"
        var number = 1
        var status = stat()
        while lstat(path, &status) == 0 {
            number += 1
            path = "\(directory)/\(number)-\(name)"
        }
        return path
    }

    /// The name in a `Content-Disposition` header.
    static func name(inDisposition header: String) -> String? {
        let prefix = "filename*=UTF-8''"
        let parameters = header.split(separator: ";").map { $0.drop { $0 == " " } }
        guard let parameter = parameters.last(where: { $0.hasPrefix(prefix) }),
            let path = URLComponents(string: "/\(parameter.dropFirst(prefix.count))")?.path
        else { return nil }
        return String(path.dropFirst())
    }
}
