import AnalysisKit
import JSON

// What a schema says about a value that has no parts, and about its kind.
extension SchemaChecker {
    static func types(of schema: DocumentNode) -> [String] {
        let known: Set<String> = ["string", "number", "integer", "boolean", "array", "object", "null"]
        let types = schema["type"].map { $0.string.map { [$0] } ?? $0.elements.compactMap(\.string) } ?? []
        return types.allSatisfy(known.contains) ? types : []
    }

    static func value(_ value: JSONValue, is type: String) -> Bool {
        switch value {
        case .null: type == "null"
        case .bool: type == "boolean"
        case .integer: type == "integer" || type == "number"
        case .number(let number): type == "number" || (type == "integer" && number == number.rounded())
        case .string: type == "string"
        case .array: type == "array"
        case .object: type == "object"
        }
    }

    static func kind(of value: JSONValue) -> String {
        switch value {
        case .null: "null"
        case .bool: "a boolean"
        case .integer: "an integer"
        case .number: "a number"
        case .string: "a string"
        case .array: "an array"
        case .object: "an object"
        }
    }

    mutating func checkListed(
        _ value: JSONValue, _ schema: DocumentNode, at pointer: String, _ outcome: inout Outcome
    ) {
        var allowed: [DocumentNode] = schema["enum"]?.elements ?? []
        if document.dialect == .jsonSchema, let only = schema["const"] { allowed = [only] }
        guard !allowed.isEmpty, spend(allowed.count), !allowed.contains(where: { $0.asJSON == value }) else { return }
        let names = allowed.prefix(5).map { $0.text ?? "…" }.joined(separator: ", ")
        outcome.problems.append(
            Problem(pointer: pointer, message: "is none of \(names)\(allowed.count > 5 ? ", …" : "")"))
    }

    mutating func checkText(
        _ text: String, _ schema: DocumentNode, at pointer: String, _ outcome: inout Outcome
    ) {
        func add(_ message: String) { outcome.problems.append(Problem(pointer: pointer, message: message)) }
        if schema["minLength"] != nil || schema["maxLength"] != nil {
            let length = Double(text.unicodeScalars.count)
            if let least = schema["minLength"]?.number, length < least {
                add("is shorter than \(Significant.text(least))")
            }
            if let most = schema["maxLength"]?.number, length > most { add("is longer than \(Significant.text(most))") }
        }
        if let pattern = schema["pattern"]?.string, fits(text, pattern) == false { add("does not match \(pattern)") }
        if let format = schema["format"]?.string.flatMap(StringFormat.init), !format.accepts(text) {
            add("is no \(format.rawValue)")
        }
    }

    func checkNumber(_ number: Double, _ schema: DocumentNode, at pointer: String, _ outcome: inout Outcome) {
        func add(_ message: String, _ bound: Double) {
            outcome.problems.append(Problem(pointer: pointer, message: "\(message) \(Significant.text(bound))"))
        }
        // Version 3.0 has a flag where later ones have a bound of its own.
        let isAbove = schema["exclusiveMinimum"]?.bool == true
        let isBelow = schema["exclusiveMaximum"]?.bool == true
        if let least = schema["minimum"]?.number, isAbove ? number <= least : number < least {
            add(isAbove ? "is not above" : "is below", least)
        }
        if let most = schema["maximum"]?.number, isBelow ? number >= most : number > most {
            add(isBelow ? "is not below" : "is above", most)
        }
        if let bound = schema["exclusiveMinimum"]?.number, number <= bound { add("is not above", bound) }
        if let bound = schema["exclusiveMaximum"]?.number, number >= bound { add("is not below", bound) }
        if let step = schema["multipleOf"]?.number, step > 0 {
            // Decimal fractions have no exact binary form, so a whole quotient may come out a little beside one.
            let quotient = number / step
            if !quotient.isFinite || abs(quotient - quotient.rounded()) > 1e-9 * max(1, abs(quotient)) {
                add("is no multiple of", step)
            }
        }
        if schema["format"]?.string == "int32", abs(number) > 2_147_483_648 {
            outcome.problems.append(Problem(pointer: pointer, message: "does not fit 32 bits"))
        }
    }
}
