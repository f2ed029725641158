import AnalysisKit

/// Lists the members of one JSON object without building a tree. Members of nested objects get dotted paths.
struct JSONFlattener {
    struct Member {
        /// In `paths`.
        var path: Int
        /// Without quotes and still escaped for a string; the whole text for an array; empty for null.
        var value: Bytes
        var isString: Bool
        var hasEscapes: Bool
    }

    private static let maximumDepth: Int = 32

    /// Every path seen so far, such as `address.city`.
    private(set) var paths: [String] = []
    /// The members of the object that was read last.
    private(set) var members: [Member] = []
    private let pathLimit: Int
    private var known: [UInt64: Int] = [:]
    /// The keys of the last object in order. Most objects repeat them, which saves the lookups.
    private var expected: [(hash: UInt64, path: Int)] = []
    private var keysSeen: Int = 0

    /// - Parameter pathLimit: members with further paths are left out.
    init(pathLimit: Int) { self.pathLimit = pathLimit }

    /// Returns false unless `text` is exactly one object.
    mutating func read(_ text: Bytes) -> Bool {
        members.removeAll(keepingCapacity: true)
        keysSeen = 0
        var index = Self.skipSpaces(text, 0)
        return readObject(text, &index, parent: -1, depth: 0) && Self.skipSpaces(text, index) == text.count
    }

    private mutating func readObject(_ text: Bytes, _ index: inout Int, parent: Int?, depth: Int) -> Bool {
        guard text.at(index) == "{", depth < Self.maximumDepth else { return false }
        index = Self.skipSpaces(text, index &+ 1)
        var isFirst = true
        while text.at(index) != "}" {
            if !isFirst {
                guard text.at(index) == "," else { return false }
                index = Self.skipSpaces(text, index &+ 1)
            }
            isFirst = false
            var hasEscapes = false
            guard text.at(index) == "\"", let keyEnd = Self.endOfString(text, index, &hasEscapes) else { return false }
            let path = path(of: text.part(index &+ 1, keyEnd &- 1), in: parent)
            index = Self.skipSpaces(text, keyEnd)
            guard text.at(index) == ":" else { return false }
            index = Self.skipSpaces(text, index &+ 1)
            if text.at(index) == "{" {
                guard readObject(text, &index, parent: path, depth: depth + 1) else { return false }
            } else {
                let isString = text.at(index) == "\""
                hasEscapes = false
                guard let end = isString ? Self.endOfString(text, index, &hasEscapes) : Self.endOfValue(text, index)
                else { return false }
                var value = isString ? text.part(index &+ 1, end &- 1) : text.part(index, end)
                if !isString {
                    guard Self.isLiteral(value) else { return false }
                    if value.equals("null") { value = .none }
                }
                if let path {
                    members.append(Member(path: path, value: value, isString: isString, hasEscapes: hasEscapes))
                }
                index = end
            }
            index = Self.skipSpaces(text, index)
        }
        index &+= 1
        return true
    }

    /// - Parameter parent: -1 at the top; nil below a path that was left out.
    private mutating func path(of key: Bytes, in parent: Int?) -> Int? {
        guard let parent else { return nil }
        let hash = key.fingerprint &+ UInt64(truncatingIfNeeded: parent)
        if keysSeen < expected.count, expected[keysSeen].hash == hash {
            keysSeen &+= 1
            return expected[keysSeen &- 1].path
        }
        var path = known[hash]
        if path == nil, paths.count < pathLimit {
            var bytes = Array(key.prefix(256))
            let name = bytes.withUnsafeMutableBufferPointer { Self.unescapeInPlace(Bytes($0)).text }
            path = paths.count
            known[hash] = path
            paths.append(parent < 0 ? name : "\(paths[parent]).\(name)")
        }
        guard let path else { return nil }
        if keysSeen < expected.count { expected[keysSeen] = (hash, path) } else { expected.append((hash, path)) }
        keysSeen += 1
        return path
    }

    /// Python writes `NaN` and `Infinity`.
    private static func isLiteral(_ value: Bytes) -> Bool {
        let first = value.at(0)
        return Ascii.isDigit(first) || first == "-" || first == "[" || value.equals("null") || value.equals("true")
            || value.equals("false") || value.equals("NaN") || value.equals("Infinity")
    }

    @inline(__always)
    static func skipSpaces(_ text: Bytes, _ start: Int) -> Int {
        var index = start
        while index < text.count, text[index] <= Ascii.space { index &+= 1 }
        return index
    }

    /// The position behind the string that begins at `start`; nil if it does not end.
    @inline(__always)
    static func endOfString(_ text: Bytes, _ start: Int, _ hasEscapes: inout Bool) -> Int? {
        var index = start &+ 1
        while index < text.count {
            let byte = text[index]
            index &+= 1
            if byte == "\"" { return index }
            if byte == "\\" {
                hasEscapes = true
                index &+= 1
            }
        }
        return nil
    }

    /// The position behind the value that begins at `start`; nil if the text ends first. Only brackets are checked.
    static func endOfValue(_ text: Bytes, _ start: Int) -> Int? {
        var (index, depth, hasEscapes) = (start, 0, false)
        while index < text.count {
            let byte = text[index]
            if byte == "\"" {
                guard let end = endOfString(text, index, &hasEscapes) else { return nil }
                if depth == 0 { return end }
                index = end
                continue
            }
            if byte | 32 == "{" {
                depth &+= 1
            } else if byte | 32 == "}" {
                if depth <= 1 { return index &+ depth }
                depth &-= 1
            } else if depth == 0, byte == "," || byte <= Ascii.space {
                return index
            }
            index &+= 1
        }
        return nil
    }

    /// Resolves the escapes of a string's content, which must be in writable memory. The result is never longer.
    static func unescapeInPlace(_ text: Bytes) -> Bytes {
        let output = UnsafeMutableBufferPointer(mutating: text)
        var (read, written) = (0, 0)
        func unit(at index: Int) -> UInt32? {
            guard text.has("\\u", at: index), index + 6 <= text.count else { return nil }
            return UInt32(String(decoding: text.part(index + 2, index + 6), as: UTF8.self), radix: 16)
        }
        while read < text.count {
            var byte = text[read]
            if byte == "\\", var code = unit(at: read) {
                read += 6
                if code & 0xFC00 == 0xD800, let low = unit(at: read), low & 0xFC00 == 0xDC00 {
                    code = 0x10000 + (code & 0x3FF) << 10 + low & 0x3FF
                    read += 6
                }
                for encoded in (Unicode.Scalar(code) ?? "\u{FFFD}").utf8 {
                    output[written] = encoded
                    written += 1
                }
                continue
            }
            if byte == "\\", read + 1 < text.count {
                read += 1
                switch Unicode.Scalar(text[read]) {
                case "n": byte = Ascii.newline
                case "r": byte = Ascii.carriageReturn
                case "t": byte = Ascii.tab
                case "b": byte = 8
                case "f": byte = 12
                default: byte = text[read]
                }
            }
            output[written] = byte
            written += 1
            read += 1
        }
        return text.part(0, written)
    }
}
