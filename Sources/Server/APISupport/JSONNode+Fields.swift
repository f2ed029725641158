package import APICore
package import JSON

/// Reading the fields of bodies that others have designed: each names itself where it is wrong.
extension JSONNode {

    package func text(_ field: String) throws(Problem) -> String {
        guard case .string(let text) = value else { throw wrong(field, "a string") }
        return text
    }

    package func flag(_ field: String) throws(Problem) -> Bool {
        guard case .bool(let flag) = value else { throw wrong(field, "a boolean") }
        return flag
    }

    package func whole(_ field: String) throws(Problem) -> Int {
        guard let number = integerValue else { throw wrong(field, "an integer") }
        return Int(number)
    }

    package func count(_ field: String) throws(Problem) -> Int {
        let number = try whole(field)
        guard number > 0 else { throw .badRequest(field, "must be above zero") }
        return number
    }

    package func fraction(_ field: String) throws(Problem) -> Double {
        switch value {
        case .integer(let number): return Double(number)
        case .number(let number): return number
        case .null, .bool, .string, .array, .object: throw wrong(field, "a number")
        }
    }

    package func elements(_ field: String) throws(Problem) -> [JSONNode] {
        guard case .array(let elements) = value else { throw wrong(field, "an array") }
        return elements
    }

    package func object(_ field: String) throws(Problem) -> JSONNode {
        guard case .object = value else { throw wrong(field, "an object") }
        return self
    }

    /// The members that have one of these names, in the order of the names.
    func members(named names: [String]) -> [JSONMember] {
        guard case .object(let members) = value else { return [] }
        return names.compactMap { name in members.first { $0.name == name } }
    }

    /// One string, or an array of them.
    package func texts(_ field: String) throws(Problem) -> [String] {
        if case .string(let text) = value { return [text] }
        guard case .array(let elements) = value else { throw wrong(field, "a string or an array of strings") }
        let texts = elements.compactMap(\.stringValue)
        guard texts.count == elements.count else { throw .badRequest(field, "must be an array of strings") }
        return texts
    }

    private func wrong(_ field: String, _ type: String) -> Problem {
        .badRequest(field, "must be \(type), not \(typeName)")
    }
}
