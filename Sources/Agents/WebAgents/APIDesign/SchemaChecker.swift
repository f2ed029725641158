import AnalysisKit
import JSON

/// Holds JSON values against the schemas of an OpenAPI document.
///
/// Follows JSON Schema 2020-12 and, for documents of version 3.0, that version's own rules (`nullable`, flags for
/// exclusive bounds, nothing beside a reference). Not judged: `unevaluatedItems`, `$dynamicRef`, and formats other
/// than `StringFormat`.
struct SchemaChecker {
    /// Members that are only read are not expected in a request, nor those only written in a response.
    enum Direction: Sendable { case request, response, either }

    struct Problem: Sendable, Hashable, CustomStringConvertible {
        /// Where in the value, as a JSON pointer; empty for the whole.
        var pointer: String
        var message: String
        /// The value fits several alternatives of a `oneOf`.
        var isOverlap: Bool = false

        var description: String { pointer.isEmpty ? message : "\(pointer) \(message)" }
    }

    /// What a schema says about a value, and which of the value's members it has looked at.
    struct Outcome {
        var problems: [Problem] = []
        var members: Set<String> = []

        mutating func add(_ other: Outcome) {
            problems += other.problems
            members.formUnion(other.members)
        }
    }

    let document: APIDocument
    let direction: Direction
    let limits: Limits
    /// True once a value was too much for the limits: then it has no problem that is known of.
    private(set) var isIncomplete = false
    private var steps = 0
    private var expressions: [String: RegularExpression?] = [:]

    init(_ document: APIDocument, direction: Direction = .either, limits: Limits) {
        self.document = document
        self.direction = direction
        self.limits = limits
    }

    /// What keeps `value` from fitting `schema`; empty where it fits.
    mutating func problems(of value: JSONValue, against schema: DocumentNode) -> [Problem] {
        steps = 0
        isIncomplete = false
        let found = outcome(value, schema, at: "", depth: 0).problems
        return isIncomplete ? [] : found
    }

    /// Counts work; false where the limit is reached.
    mutating func spend(_ count: Int = 1) -> Bool {
        steps += count
        if steps > limits.web.schemaSteps { isIncomplete = true }
        return !isIncomplete
    }

    mutating func outcome(_ value: JSONValue, _ schema: DocumentNode, at pointer: String, depth: Int) -> Outcome {
        var outcome = Outcome()
        // Schemas may contain themselves, and values hold each other only so deep.
        guard depth < 250, spend(1 + schema.members.count) else {
            isIncomplete = true
            return outcome
        }
        if schema.bool == false { outcome.problems = [Problem(pointer: pointer, message: "is not allowed here")] }
        if schema["$ref"] != nil {
            // A reference that leads nowhere is a fault of the document, not of the value.
            if let target = document.target(of: schema) {
                outcome.add(self.outcome(value, target, at: pointer, depth: depth + 1))
            }
            if document.dialect == .openAPI30 { return outcome }
        }
        if document.dialect == .openAPI30, value == .null, schema["nullable"]?.bool == true { return outcome }
        let types = Self.types(of: schema)
        guard types.isEmpty || types.contains(where: { Self.value(value, is: $0) }) else {
            let message = "is \(Self.kind(of: value)), not \(types.joined(separator: " or "))"
            outcome.problems.append(Problem(pointer: pointer, message: message))
            return outcome
        }
        checkListed(value, schema, at: pointer, &outcome)
        switch value {
        case .string(let text): checkText(text, schema, at: pointer, &outcome)
        case .integer, .number: checkNumber(value.numberValue ?? 0, schema, at: pointer, &outcome)
        case .array(let elements): checkElements(elements, schema, at: pointer, depth: depth, &outcome)
        case .object(let object): checkMembers(object.dictionary, schema, at: pointer, depth: depth, &outcome)
        case .null, .bool: break
        }
        checkCombined(value, schema, at: pointer, depth: depth, &outcome)
        if let rest = schema["unevaluatedProperties"], let members = value.objectValue {
            checkRest(members.filter { !outcome.members.contains($0.key) }, rest, at: pointer, depth: depth, &outcome)
        }
        return outcome
    }

    /// Nil where the pattern is none, or takes too long.
    mutating func fits(_ text: String, _ pattern: String) -> Bool? {
        let expression: RegularExpression?
        if let known = expressions[pattern] {
            expression = known
        } else {
            expression = RegularExpression(pattern, steps: limits.web.patternSteps)
            expressions[pattern] = .some(expression)
        }
        return expression?.occurs(in: text)
    }
}
