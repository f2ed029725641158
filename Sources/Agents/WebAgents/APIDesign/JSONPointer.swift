import AnalysisKit

/// The way to a value inside a document (RFC 6901).
enum JSONPointer {
    /// The value at the end of a pointer that begins with a slash; the document itself for an empty one.
    /// - Parameter resolve: follows a reference on the way.
    static func value(
        at pointer: Substring, in root: DocumentNode, resolve: (DocumentNode) -> DocumentNode? = { _ in nil }
    ) -> DocumentNode? {
        var node = root
        for part in pointer.split(separator: "/", omittingEmptySubsequences: false).dropFirst() {
            let name = String(part).replacing("~1", with: "/").replacing("~0", with: "~")
            switch node.value {
            case .mapping:
                guard let next = node[name] ?? resolve(node)?[name] else { return nil }
                node = next
            case .sequence(let elements):
                guard let index = Int(name), elements.indices.contains(index) else { return nil }
                node = elements[index]
            case .null, .bool, .number, .string: return nil
            }
        }
        return node
    }

    static func escaped(_ name: String) -> String { name.replacing("~", with: "~0").replacing("/", with: "~1") }

    /// `%7B` as the byte that it stands for.
    static func percentDecoded(_ text: some StringProtocol) -> String {
        guard text.utf8.contains(37) else { return String(text) }
        let bytes = Array(text.utf8)
        var decoded: [UInt8] = []
        var position = 0
        while position < bytes.count {
            if bytes[position] == 37, position + 2 < bytes.count,
                let byte = UInt8(String(decoding: bytes[(position + 1)...(position + 2)], as: UTF8.self), radix: 16)
            {
                decoded.append(byte)
                position += 3
            } else {
                decoded.append(bytes[position])
                position += 1
            }
        }
        return String(decoding: decoded, as: UTF8.self)
    }
}

extension DocumentNode {
    /// The same value with each of its parts on a line of its own, in their order.
    /// - Parameters:
    ///   - pointer: the way to this value.
    ///   - pointers: gets the way to each part, by its line.
    func counted(at pointer: String, _ pointers: inout [String]) -> DocumentNode {
        pointers.append(pointer)
        var counted = self
        counted.line = pointers.count
        switch value {
        case .null, .bool, .number, .string: break
        case .sequence(let elements):
            var parts: [DocumentNode] = []
            for (place, element) in elements.enumerated() {
                parts.append(element.counted(at: "\(pointer)/\(place)", &pointers))
            }
            counted.value = .sequence(parts)
        case .mapping(let members):
            var parts: [Member] = []
            for member in members {
                let value = member.value.counted(at: "\(pointer)/\(JSONPointer.escaped(member.name))", &pointers)
                parts.append(Member(name: member.name, line: value.line, value: value))
            }
            counted.value = .mapping(parts)
        }
        return counted
    }
}
