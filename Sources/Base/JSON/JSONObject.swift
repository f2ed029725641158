/// The members of an object, each name once, in the order in which they were written: a model writes the fields of its answer in
/// that of the schema, so that one that is to reason before it answers must get its schema as it is.
///
/// Order does not affect equality.
public struct JSONObject: Sendable {
    public struct Member: Sendable, Hashable {
        public var name: String
        public var value: JSONValue

        public init(name: String, value: JSONValue) {
            self.name = name
            self.value = value
        }
    }

    /// Up to this many members a linear search is faster than hashing.
    private static let linearSearchLimit = 12

    public let members: [Member]
    /// The position of each member by name; empty for a small object.
    private let positions: [String: Int]

    /// Of two members with one name the last holds.
    public init(_ members: [Member]) {
        let positions = Self.positions(of: members)
        let isUnique =
            positions.isEmpty
            ? members.indices.allSatisfy { last in !members[..<last].contains { $0.name == members[last].name } }
            : positions.count == members.count
        if isUnique {
            (self.members, self.positions) = (members, positions)
        } else {
            var names: Set<String> = []
            self.members = members.reversed().filter { names.insert($0.name).inserted }.reversed()
            self.positions = Self.positions(of: self.members)
        }
    }

    /// Sorts the members by name, so that equal dictionaries give the same order.
    public init(sorting dictionary: [String: JSONValue]) {
        members = dictionary.map { Member(name: $0.key, value: $0.value) }.sorted { $0.name < $1.name }
        positions = Self.positions(of: members)
    }

    public subscript(name: String) -> JSONValue? {
        positions.isEmpty ? members.first { $0.name == name }?.value : positions[name].map { members[$0].value }
    }

    public var dictionary: [String: JSONValue] {
        Dictionary(uniqueKeysWithValues: members.lazy.map { ($0.name, $0.value) })
    }

    private static func positions(of members: [Member]) -> [String: Int] {
        guard members.count > linearSearchLimit else { return [:] }
        var positions = [String: Int](minimumCapacity: members.count)
        for (position, member) in members.enumerated() { positions[member.name] = position }
        return positions
    }
}

extension JSONObject: Hashable {
    public static func == (left: JSONObject, right: JSONObject) -> Bool {
        left.members.count == right.members.count && left.members.allSatisfy { right[$0.name] == $0.value }
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(members.reduce(0) { $0 ^ $1.hashValue })
    }
}

extension JSONObject: ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral elements: (String, JSONValue)...) {
        self.init(elements.map { Member(name: $0.0, value: $0.1) })
    }
}
