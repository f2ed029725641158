public import ClusterState
import Glibc
public import JSON
import SwiftProtobuf
import TextEncoding

/// The JSON form of a file, which is the same in every value and every language.
extension FileReference {
    public static let typeName = "amas.file"
    static let idPrefix = "file_"
    static let idDigits = 32

    public static func isID(_ text: String) -> Bool {
        text.hasPrefix(idPrefix) && text.utf8.count == idPrefix.utf8.count + idDigits
            && text.utf8.suffix(idDigits).allSatisfy { $0.hexadecimalValue != nil }
    }

    /// Nil unless the value is a reference. Only its ID may be trusted.
    public init?(_ value: JSONValue) {
        guard value["type"]?.stringValue == Self.typeName, let id = value["id"]?.stringValue, Self.isID(id) else {
            return nil
        }
        self.init()
        self.id = id
        name = value["name"]?.stringValue ?? ""
        mediaType = value["media_type"]?.stringValue ?? ""
        size = UInt64(clamping: value["size"]?.integerValue ?? 0)
        sha256 = value["sha256"]?.stringValue ?? ""
    }

    public var json: JSONValue {
        JSONValue(pairs: [
            ("type", .string(Self.typeName)), ("id", .string(id)), ("name", .string(name)),
            ("media_type", .string(mediaType)), ("size", .integer(Int64(clamping: size))), ("sha256", .string(sha256)),
        ])
    }

    /// The references anywhere in a JSON text, each once and in order. A text without any is not parsed.
    public static func all(in text: [UInt8]) -> [FileReference] {
        guard mayOccur(in: text), let value = JSONValue.read(text) else { return [] }
        return all(in: value)
    }

    public static func all(in value: JSONValue) -> [FileReference] {
        var found: [FileReference] = []
        var ids: Set<String> = []
        var pending = [value]
        while let next = pending.popLast() {
            if let reference = FileReference(next) {
                if ids.insert(reference.id).inserted { found.append(reference) }
            } else if case .array(let elements) = next {
                pending += elements.reversed()
            } else if case .object(let object) = next {
                pending += object.members.reversed().map(\.value)
            }
        }
        return found
    }

    /// An escape could hide the type's name, so a text with an escaped ASCII character is parsed too.
    private static func mayOccur(in text: [UInt8]) -> Bool {
        [typeName, "\\u002", "\\u006", "\\u007"].contains { text.contains(ascii: $0) }
    }
}

extension [FileReference] {
    public var json: JSONValue { .array(map(\.json)) }
}

extension [UInt8] {
    /// A fast search, for large texts.
    public func contains(ascii needle: String) -> Bool {
        let wanted = [UInt8](needle.utf8)
        return withUnsafeBytes { bytes in
            guard let first = wanted.first, var position = bytes.baseAddress else { return false }
            let end = position + bytes.count
            while let match = memchr(position, Int32(first), end - position).map(UnsafeRawPointer.init) {
                if end - match >= wanted.count, memcmp(match, wanted, wanted.count) == 0 { return true }
                position = match + 1
            }
            return false
        }
    }
}
