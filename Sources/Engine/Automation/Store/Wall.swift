import ClusterState
import JSON
import Telemetry
import TextEncoding

/// Microseconds since 1970.
package typealias Wall = UInt64

extension Wall {
    static let second: Wall = 1_000_000

    var seconds: Int64 { Int64(self / .second) }
    var rfc3339: String { WallTime(microsecondsSince1970: Int64(clamping: self)).rfc3339 }
    var json: JSONValue { .string(rfc3339) }

    func adding(_ duration: Duration) -> Wall { self + Wall(Swift.max(0, duration / .microseconds(1))) }
    func since(_ earlier: Wall) -> Duration { .microseconds(Int64(clamping: self > earlier ? self - earlier : 0)) }

    /// A new ID that sorts by this time.
    func newID(_ prefix: String) -> String {
        var random = SystemRandomNumberGenerator()
        return SortableID.make(prefix, atMicroseconds: Int64(clamping: self), using: &random)
    }
}

extension JSONValue {
    init(_ text: String?) { self = text.map(JSONValue.string) ?? .null }
    init(_ number: Int) { self = .integer(Int64(number)) }
    init(time: Wall?) { self = time?.json ?? .null }

    var members: [(name: String, value: JSONValue)] {
        if case .object(let object) = self { object.members.map { ($0.name, $0.value) } } else { [] }
    }

    var texts: [String] { arrayValue?.compactMap(\.stringValue) ?? [] }

    /// This object with the other's members on top. A null member removes one.
    func merging(_ other: JSONValue) -> JSONValue {
        JSONValue(pairs: members.filter { other[$0.name] == nil } + other.members.filter { $0.value != .null })
    }

    func appending(_ other: JSONValue) -> JSONValue { JSONValue(pairs: members + other.members) }

    func mappingStrings(_ transform: (String) -> String) -> JSONValue {
        switch self {
        case .string(let text): .string(transform(text))
        case .array(let elements): .array(elements.map { $0.mappingStrings(transform) })
        case .object: JSONValue(pairs: members.map { ($0.name, $0.value.mappingStrings(transform)) })
        case .null, .bool, .integer, .number: self
        }
    }
}

/// 32 hexadecimal digits that depend on all the parts.
func digest(_ parts: String...) -> String {
    var digest = StreamDigest()
    digest.update(Array(parts.map { "\($0.utf8.count):\($0)" }.joined().utf8))
    return String(digest.text.prefix(32))
}
