import ArgumentParser
import JSON

/// The values of `--parameter name=value`.
struct ParameterArguments {
    static let help =
        "A parameter as name=value. Repeatable. A value that is JSON is sent as JSON; 007 and 1.10 stay text."

    /// How Python and YAML write booleans.
    private static let booleans = ["True": true, "TRUE": true, "False": false, "FALSE": false]

    private var texts: [String: String] = [:]

    init(_ pairs: [String]) throws {
        for pair in pairs {
            guard let equals = pair.firstIndex(of: "=") else {
                throw ValidationError("--parameter must be name=value, not \(pair)")
            }
            texts[String(pair[..<equals])] = String(pair[pair.index(after: equals)...])
        }
    }

    /// - Parameter textNames: the parameters that the agent takes as text.
    /// - Parameter booleanNames: those that it takes as booleans.
    func values(keeping textNames: Set<String> = [], booleanNames: Set<String> = []) -> [String: JSONValue] {
        Dictionary(
            uniqueKeysWithValues: texts.map { name, text -> (String, JSONValue) in
                if textNames.contains(name) { return (name, .string(text)) }
                if booleanNames.contains(name), let flag = Self.booleans[text] { return (name, .bool(flag)) }
                return (name, Self.value(text))
            })
    }

    /// Where an agent takes text, the API turns JSON into that text. So only JSON that would be written back
    /// differently, and a boolean in another spelling, need the agent's definition.
    func values(type: String?, agents: [String], on client: ClusterClient) async -> [String: JSONValue] {
        for (name, text) in texts.sorted(by: <) where Self.isMalformedJSON(text) {
            Terminal.error("note: the parameter \(name) is not valid JSON, so it is sent as text")
        }
        let ambiguous = texts.filter { _, text in
            if Self.booleans[text] != nil { return true }
            let value = Self.value(text)
            return value != .string(text) && (value == .null || value.stringValue != nil || !Self.isExact(value, text))
        }
        guard !ambiguous.isEmpty else { return values() }
        guard let known = (try? await client.list(AgentsCommand.path, "agents"))?["agents"]?.arrayValue else {
            let names = ambiguous.keys.sorted().joined(separator: ", ")
            let remedy = "amas task submit --parameters sends JSON"
            Terminal.error("note: cannot read the agent, so these are sent as text: \(names); \(remedy)")
            return values(keeping: Set(ambiguous.keys))
        }
        let declared = known.filter { agent in
            guard agents.isEmpty else { return agents.contains(TaskPrinting.plain(agent["agent_id"])) }
            return agent["task_types"]?.arrayValue?.contains { $0.stringValue == type } == true
        }.flatMap { $0["parameters"]?.arrayValue ?? [] }
        func names(ofType type: JSONValue) -> Set<String> {
            Set(declared.filter { $0["schema"]?["type"] == type }.compactMap { $0["name"]?.stringValue })
        }
        return values(keeping: names(ofType: "string"), booleanNames: names(ofType: "boolean"))
    }

    private static func value(_ text: String) -> JSONValue {
        guard let value = JSONValue.read(Array(text.utf8)), !losesDigits(value) else { return .string(text) }
        switch value {
        case .array, .object, .string: return value
        case .null, .bool, .integer, .number: return isExact(value, text) ? value : .string(text)
        }
    }

    private static func isMalformedJSON(_ text: String) -> Bool {
        (text.hasPrefix("[") || text.hasPrefix("{")) && JSONValue.read(Array(text.utf8)) == nil
    }

    private static func isExact(_ value: JSONValue, _ text: String) -> Bool { value.written() == Array(text.utf8) }

    /// An integer of more than 64 bits would be rounded.
    private static func losesDigits(_ value: JSONValue) -> Bool {
        switch value {
        case .number(let number): abs(number) >= 0x1p63
        case .array(let items): items.contains(where: losesDigits)
        case .object(let object): object.members.contains { losesDigits($0.value) }
        case .null, .bool, .integer, .string: false
        }
    }
}
