import Integrations
import JSON

/// A rule's filter: an object of paths and conditions, all of which must hold.
///
/// A condition is a value, an array of values (any of them), or an object of operators. If the path leads to an array,
/// one of its elements has to match.
enum Filter {
    private static let operators: [String] = ["not", "prefix", "contains", "min", "max", "exists"]

    static func faults(in filter: JSONValue, examples: [JSONValue]) -> [FieldFault] {
        filter.members.compactMap { path, condition in
            (Template.objection(to: path, examples: examples) ?? objection(to: condition)).map {
                FieldFault("filter.\(path)", $0)
            }
        }
    }

    private static func objection(to condition: JSONValue) -> String? {
        if let values = condition.arrayValue {
            let isFlat = values.allSatisfy { $0.arrayValue == nil && $0.objectValue == nil }
            return isFlat && !values.isEmpty ? nil : "must be a non-empty array of strings, numbers or booleans"
        }
        return condition.members.lazy.compactMap { name, operand -> String? in
            switch name {
            case "not": objection(to: operand)
            case "prefix", "contains": operand.stringValue == nil ? "\(name) needs a string" : nil
            case "min", "max": operand.numberValue == nil ? "\(name) needs a number" : nil
            case "exists": operand.boolValue == nil ? "exists needs a boolean" : nil
            default: "unknown operator \(name); valid operators: \(operators.joined(separator: ", "))"
            }
        }.first
    }

    /// The first path whose condition does not hold; nil if the filter matches.
    static func mismatch(_ filter: JSONValue, in context: JSONValue) -> String? {
        filter.members.first { !holds($0.value, of: Template.value(at: $0.name, in: context)) }?.name
    }

    private static func holds(_ condition: JSONValue, of value: JSONValue) -> Bool {
        let values = value.arrayValue ?? [value]
        guard case .object = condition else {
            return (condition.arrayValue ?? [condition]).contains { wanted in
                values.contains { $0 == wanted || $0.numberValue != nil && $0.numberValue == wanted.numberValue }
            }
        }
        return condition.members.allSatisfy { name, operand in
            let (text, number) = (operand.stringValue ?? "", operand.numberValue ?? 0)
            return switch name {
            case "not": !holds(operand, of: value)
            case "prefix": values.contains { $0.stringValue?.hasPrefix(text) == true }
            case "contains": values.contains { $0.stringValue?.contains(text) == true }
            case "min": values.contains { $0.numberValue.map { $0 >= number } == true }
            case "max": values.contains { $0.numberValue.map { $0 <= number } == true }
            default: values.contains { $0 != .null && $0 != "" } == operand.boolValue
            }
        }
    }
}
