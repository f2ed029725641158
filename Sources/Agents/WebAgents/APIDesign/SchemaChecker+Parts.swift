import AnalysisKit
import JSON

// What a schema says about the parts of a value, and schemas made of others.
extension SchemaChecker {
    mutating func checkElements(
        _ elements: [JSONValue], _ schema: DocumentNode, at pointer: String, depth: Int, _ outcome: inout Outcome
    ) {
        func add(_ message: String) { outcome.problems.append(Problem(pointer: pointer, message: message)) }
        let count = Double(elements.count)
        if let least = schema["minItems"]?.number, count < least {
            add("has fewer than \(Significant.text(least)) elements")
        }
        if let most = schema["maxItems"]?.number, count > most {
            add("has more than \(Significant.text(most)) elements")
        }
        if schema["uniqueItems"]?.bool == true, Set(elements).count < elements.count { add("has equal elements") }
        let first = schema["prefixItems"]?.elements ?? []
        for (place, element) in elements.enumerated() {
            guard let form = place < first.count ? first[place] : schema["items"] else { continue }
            outcome.problems += self.outcome(element, form, at: "\(pointer)/\(place)", depth: depth + 1).problems
            if isIncomplete { return }
        }
        if let form = schema["contains"] {
            let found = Double(
                elements.count { self.outcome($0, form, at: pointer, depth: depth + 1).problems.isEmpty })
            let least = schema["minContains"]?.number ?? 1
            if found < least { add("has too few of the elements that it must contain") }
            if let most = schema["maxContains"]?.number, found > most {
                add("has too many of the elements that it may contain")
            }
        }
    }

    mutating func checkMembers(
        _ members: [String: JSONValue], _ schema: DocumentNode, at pointer: String, depth: Int, _ outcome: inout Outcome
    ) {
        func add(_ message: String) { outcome.problems.append(Problem(pointer: pointer, message: message)) }
        let described = schema["properties"]?.members ?? []
        guard spend(members.count + described.count) else { return }
        let properties = Dictionary(described.map { ($0.name, $0.value) }, uniquingKeysWith: { first, _ in first })
        for name in schema["required"]?.elements.compactMap(\.string) ?? []
        where members[name] == nil && isExpected(properties[name]) {
            add("has no '\(name)'")
        }
        if let least = schema["minProperties"]?.number, Double(members.count) < least {
            add("has fewer than \(Significant.text(least)) members")
        }
        if let most = schema["maxProperties"]?.number, Double(members.count) > most {
            add("has more than \(Significant.text(most)) members")
        }
        for member in schema["dependentRequired"]?.members ?? [] where members[member.name] != nil {
            for name in member.value.elements.compactMap(\.string) where members[name] == nil {
                add("has '\(member.name)' without '\(name)'")
            }
        }
        let patterns = schema["patternProperties"]?.members ?? []
        var rest: [String: JSONValue] = [:]
        // In the order of their names, so that equal values give equal reports.
        for (name, value) in members.sorted(by: { $0.key < $1.key }) {
            let forms =
                patterns.filter { fits(name, $0.name) == true }.map(\.value) + [properties[name]].compactMap(\.self)
            if forms.isEmpty { rest[name] = value } else { outcome.members.insert(name) }
            for form in forms {
                let place = "\(pointer)/\(JSONPointer.escaped(name))"
                outcome.problems += self.outcome(value, form, at: place, depth: depth + 1).problems
            }
            if let form = schema["propertyNames"],
                !self.outcome(.string(name), form, at: "", depth: depth + 1).problems.isEmpty
            {
                add("has a member '\(name)', which is no name for one")
            }
            if isIncomplete { return }
        }
        if let form = schema["additionalProperties"] { checkRest(rest, form, at: pointer, depth: depth, &outcome) }
    }

    /// Members that nothing else describes.
    mutating func checkRest(
        _ members: [String: JSONValue], _ schema: DocumentNode, at pointer: String, depth: Int, _ outcome: inout Outcome
    ) {
        for (name, value) in members.sorted(by: { $0.key < $1.key }) {
            outcome.members.insert(name)
            if schema.bool == false {
                outcome.problems.append(Problem(pointer: pointer, message: "has '\(name)', which is not allowed"))
            } else {
                let place = "\(pointer)/\(JSONPointer.escaped(name))"
                outcome.problems += self.outcome(value, schema, at: place, depth: depth + 1).problems
            }
        }
    }

    private func isExpected(_ property: DocumentNode?) -> Bool {
        guard let property = property.flatMap(document.resolved) else { return true }
        let isReadOnly = property["readOnly"]?.bool == true
        let isWriteOnly = property["writeOnly"]?.bool == true
        switch direction {
        case .request: return !isReadOnly
        case .response: return !isWriteOnly
        case .either: return !isReadOnly && !isWriteOnly
        }
    }

    // MARK: Schemas made of others

    mutating func checkCombined(
        _ value: JSONValue, _ schema: DocumentNode, at pointer: String, depth: Int, _ outcome: inout Outcome
    ) {
        for part in schema["allOf"]?.elements ?? [] {
            outcome.add(self.outcome(value, part, at: pointer, depth: depth + 1))
        }
        checkForms(schema["anyOf"], of: value, atMost: .max, at: pointer, depth: depth, &outcome)
        checkForms(schema["oneOf"], of: value, atMost: 1, at: pointer, depth: depth, &outcome)
        if let form = schema["not"], spend(), self.outcome(value, form, at: pointer, depth: depth + 1).problems.isEmpty
        {
            outcome.problems.append(Problem(pointer: pointer, message: "has a form that is ruled out"))
        }
        if let condition = schema["if"] {
            let tried = self.outcome(value, condition, at: pointer, depth: depth + 1)
            if tried.problems.isEmpty { outcome.add(tried) }
            if let form = schema[tried.problems.isEmpty ? "then" : "else"] {
                outcome.add(self.outcome(value, form, at: pointer, depth: depth + 1))
            }
        }
        for member in schema["dependentSchemas"]?.members ?? [] where value[member.name] != nil {
            outcome.add(self.outcome(value, member.value, at: pointer, depth: depth + 1))
        }
    }

    private mutating func checkForms(
        _ forms: DocumentNode?, of value: JSONValue, atMost most: Int, at pointer: String, depth: Int,
        _ outcome: inout Outcome
    ) {
        guard let forms = forms?.elements, !forms.isEmpty else { return }
        var fitting = 0
        var nearest: [Problem]?
        for form in forms {
            let tried = self.outcome(value, form, at: pointer, depth: depth + 1)
            if tried.problems.isEmpty {
                fitting += 1
                outcome.members.formUnion(tried.members)
            } else if nearest.map({ tried.problems.count < $0.count }) ?? true {
                nearest = tried.problems
            }
        }
        if fitting > most {
            let message = "fits \(fitting) of \(forms.count) forms, which must exclude each other"
            outcome.problems.append(Problem(pointer: pointer, message: message, isOverlap: true))
        } else if fitting == 0, let reason = nearest?.first {
            let message = "fits none of \(forms.count) forms; nearest: \(reason)"
            let isOverlap = nearest?.allSatisfy(\.isOverlap) == true
            outcome.problems.append(Problem(pointer: pointer, message: message, isOverlap: isOverlap))
        }
    }
}
