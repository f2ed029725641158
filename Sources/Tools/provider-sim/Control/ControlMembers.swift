/// What is wrong with a request to `/control`.
struct ControlError: Error {
    let message: String

    init(_ message: String) {
        self.message = message
    }
}

/// The members of an object, each read with its type and range.
struct ControlMembers {
    private let object: JSON

    /// - Throws: if it is no object, or has a member of another name: a fault that is misspelt must not be none.
    init(_ json: JSON, names: Set<String>) throws(ControlError) {
        guard case .object(let members) = json else { throw ControlError("an object is expected") }
        if let unknown = members.first(where: { !names.contains($0.name) }) {
            throw ControlError("\(unknown.name) is not one of \(names.sorted().joined(separator: ", "))")
        }
        object = json
    }

    func integer(_ name: String, in range: ClosedRange<Int>) throws(ControlError) -> Int? {
        guard let value = object[name] else { return nil }
        guard let number = value.integer, range.contains(number) else {
            throw ControlError("\(name) must be an integer from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    func string(_ name: String) throws(ControlError) -> String? {
        guard let value = object[name] else { return nil }
        guard let text = value.string else { throw ControlError("\(name) must be a string") }
        return text
    }

    /// Empty where there is none.
    func list(_ name: String, atMost limit: Int) throws(ControlError) -> [JSON] {
        guard let value = object[name] else { return [] }
        guard let values = value.array, values.count <= limit else {
            throw ControlError("\(name) must be a list of at most \(limit)")
        }
        return values
    }

    /// From 0 to 1.
    func share(_ name: String) throws(ControlError) -> Double? {
        switch object[name] {
        case nil: return nil
        case .integer(let number)? where 0...1 ~= number: return Double(number)
        case .number(let number)? where 0...1 ~= number: return number
        case _?: throw ControlError("\(name) must be a number from 0 to 1")
        }
    }
}
