import AnalysisKit
import Egress
import JSON

/// The arguments with which a model may have a tool run again: those of the task, looked at more closely.
///
/// Evidence can hold text that steers a model. So it may narrow what a tool looks at and never widen it: to a path below the task's
/// target, to another page of the same server, and by the parameters that are declared open to it. It has no argument in which it
/// could write something of its own and have it sent anywhere.
struct NarrowedArguments {
    let declaration: AgentDeclaration
    let input: AgentInput
    let limits: Limits

    private var choices: [ParameterDeclaration] { declaration.parameters.filter(\.isOpenToModels) }

    var schema: JSONValue {
        var properties: [String: JSONValue] = [:]
        if let target = input.target {
            properties["target"] = ["type": "string", "description": .string("\(target), or something below it")]
        }
        for choice in choices {
            var schema = choice.type.schema.objectValue ?? [:]
            schema["description"] = .string(choice.description)
            properties[choice.name] = JSONValue(members: schema)
        }
        return ["type": "object", "properties": JSONValue(members: properties), "additionalProperties": false]
    }

    /// - Returns: nil where the text is no object, or asks for more than the task did.
    func read(_ text: String) -> JSONValue? {
        guard let given = try? AgentJSON.decode(JSONValue.self, from: text.utf8), let members = given.objectValue,
            var arguments = input.arguments.objectValue
        else { return nil }
        for (name, value) in members {
            if name == "target" {
                guard let target = input.target, let narrower = value.stringValue, isBelow(target, narrower) else {
                    return nil
                }
            } else {
                guard choices.contains(where: { $0.name == name && $0.type.accepts(value) }) else { return nil }
            }
            arguments[name] = value
        }
        return JSONValue(members: arguments)
    }

    private func isBelow(_ target: String, _ narrower: String) -> Bool {
        guard narrower != target else { return true }
        if target.contains("://") {
            guard let whole = try? EgressURL(target), let part = try? EgressURL(narrower) else { return false }
            // A query could carry away what the model has read.
            return part.endpoint == whole.endpoint && !part.pathAndQuery.contains("?")
        }
        guard !narrower.split(separator: "/").contains(".."), !narrower.contains("://") else { return false }
        return target == "."
            ? !narrower.hasPrefix("/") : narrower.hasPrefix(target.hasSuffix("/") ? target : target + "/")
    }
}
