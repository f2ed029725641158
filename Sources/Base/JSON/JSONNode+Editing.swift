/// Edits a document without rewriting the rest of it. A changed node has an empty range, and every other node is
/// copied from the source text, so that numbers and escapes keep their spelling.
extension JSONNode {
    public init(_ value: JSONValue) {
        let converted: Value =
            switch value {
            case .null: .null
            case .bool(let flag): .bool(flag)
            case .integer(let number): .integer(number)
            case .number(let number): .number(number)
            case .string(let text): .string(text)
            case .array(let elements): .array(elements.map { JSONNode($0) })
            case .object(let object):
                .object(object.members.map { JSONMember(name: $0.name, value: JSONNode($0.value)) })
            }
        self.init(value: converted, range: 0..<0)
    }

    public var isEdited: Bool { range.isEmpty }

    public var isNull: Bool { if case .null = value { true } else { false } }

    /// Empty unless this is an object.
    public var objectMembers: [JSONMember] { if case .object(let members) = value { members } else { [] } }

    /// Empty unless this is an array.
    public var arrayElements: [JSONNode] { if case .array(let elements) = value { elements } else { [] } }

    /// Returns the member unless it is missing or null.
    public func given(_ name: String) -> JSONNode? { self[name].flatMap { $0.isNull ? nil : $0 } }

    /// Replaces or adds a member of an object. Nil removes it.
    public mutating func set(_ name: String, to new: JSONValue?) {
        guard case .object(var members) = value else { return }
        let position = members.firstIndex { $0.name == name }
        switch (position, new) {
        case (nil, nil): return
        case (let position?, nil): members.remove(at: position)
        case (nil, let new?): members.append(JSONMember(name: name, value: JSONNode(new)))
        case (let position?, let new?):
            guard JSONValue(members[position].value) != new else { return }
            members[position].value = JSONNode(new)
        }
        replace(with: .object(members))
    }

    /// Sets a member that is missing or null.
    public mutating func fill(_ name: String, with new: @autoclosure () -> JSONValue) {
        if given(name) == nil { set(name, to: new()) }
    }

    public mutating func append(_ element: JSONValue) { replace(with: .array(arrayElements + [JSONNode(element)])) }

    /// Does nothing unless this is a string.
    public mutating func editText(_ change: (String) -> String) {
        guard case .string(let text) = value else { return }
        let changed = change(text)
        if changed != text { replace(with: .string(changed)) }
    }

    /// Does nothing if the member is missing.
    public mutating func edit(_ name: String, _ change: (inout JSONNode) -> Void) {
        guard case .object(var members) = value, let position = members.firstIndex(where: { $0.name == name }) else {
            return
        }
        var child = members[position].value
        change(&child)
        guard child.isEdited else { return }
        members[position].value = child
        replace(with: .object(members))
    }

    /// Visits the members of an object, or the elements of an array with an empty name.
    public mutating func editChildren(_ change: (_ name: String, inout JSONNode) -> Void) {
        var hasChanged = false
        if case .object(var members) = value {
            for position in members.indices {
                var child = members[position].value
                change(members[position].name, &child)
                guard child.isEdited else { continue }
                members[position].value = child
                hasChanged = true
            }
            if hasChanged { replace(with: .object(members)) }
        } else if case .array(var elements) = value {
            for position in elements.indices {
                var child = elements[position]
                change("", &child)
                guard child.isEdited else { continue }
                elements[position] = child
                hasChanged = true
            }
            if hasChanged { replace(with: .array(elements)) }
        }
    }

    /// Returns whether an element was removed.
    @discardableResult
    public mutating func removeElements(where isRemoved: (JSONNode) -> Bool) -> Bool {
        guard case .array(var elements) = value, let first = elements.firstIndex(where: isRemoved) else { return false }
        elements.replaceSubrange(first..., with: elements[(first + 1)...].filter { !isRemoved($0) })
        replace(with: .array(elements))
        return true
    }

    public mutating func removeMembers(where isRemoved: (JSONMember) -> Bool) {
        guard case .object(var members) = value, let first = members.firstIndex(where: isRemoved) else { return }
        members.replaceSubrange(first..., with: members[(first + 1)...].filter { !isRemoved($0) })
        replace(with: .object(members))
    }

    /// - Parameter source: the text from which the document was read.
    public func written(from source: [UInt8]) -> [UInt8] {
        guard isEdited else { return range == source.indices ? source : Array(source[range]) }
        return JSONWriter.document(capacity: source.count + Self.spareBytes) { write(from: source, to: &$0) }
    }

    private static let spareBytes = 256

    private mutating func replace(with new: Value) { self = JSONNode(value: new, range: 0..<0) }

    private func write(from source: [UInt8], to json: inout JSONWriter) {
        guard isEdited else { return json.verbatim(source[range]) }
        switch value {
        case .null: json.null()
        case .bool(let flag): json.bool(flag)
        case .integer(let number): json.integer(number)
        case .number(let number): json.number(number)
        case .string(let text): json.string(text)
        case .array(let elements): json.array(of: elements) { json, element in element.write(from: source, to: &json) }
        case .object(let members):
            json.object { json in
                for member in members {
                    json.name(member.name)
                    member.value.write(from: source, to: &json)
                }
            }
        }
    }
}
