import APICore
import AgentRuntime
import ClusterState
import JSON
import Orchestration

extension TaskDraft {
    mutating func taskParameters(_ value: JSONNode) {
        guard let (payload, members) = parameterObject("parameters", value) else { return }
        spec.parameters = payload
        parameters = members
    }

    /// Gives the steps of workers their queues. An agent that takes any parameter gets JSON as JSON, unless an agent of the same
    /// task declares that name as a text.
    mutating func prepareCustomSteps(_ known: KnownAgents, parameters node: JSONNode?) {
        guard problems.isEmpty, spec.steps.contains(where: { catalog.agent(AgentID(rawValue: $0.agent)) == nil }) else { return }
        let agents = spec.steps.compactMap { known.agent(AgentID(rawValue: $0.agent)) }
        guard agents.count == spec.steps.count, agents.contains(where: \.takesAnyInput) else { return }
        if let node, let read = parameterObject("parameters", node, of: agents) { (spec.parameters, parameters) = read }
        for (place, agent) in agents.enumerated() {
            spec.steps[place].queue = agent.queue
            let id = spec.steps[place].id
            guard let own = stepParameterNodes[id], let read = parameterObject("plan", own, of: [agent]) else { continue }
            (spec.steps[place].parameters, stepParameters[id]) = read
        }
    }

    /// A JSON object as it goes into the state and as agents check it.
    ///
    /// Where agents take a text, other JSON is that text, as the client has written it, so that nobody has to write JSON into JSON.
    /// All else stays the client's own bytes.
    mutating func parameterObject(_ field: String, _ value: JSONNode, of agents: [AgentDeclaration]? = nil) -> (Payload, [String: JSONValue])? {
        guard case .object(let members) = value.value else {
            refuse(field, "must be an object, not \(value.typeName)")
            return nil
        }
        let names = agents?.textParameters ?? catalog.textParameters
        let texts = members.map { names.contains($0.name) ? writtenText($0.value) : nil }
        let bytes = texts.allSatisfy { $0 == nil } ? source(of: value) : object(members, texts)[...]
        guard bytes.count <= limits.parametersBytes else {
            isTooLarge = true
            refuse(field, "is \(bytes.count) bytes; the limit is \(limits.parametersBytes) bytes")
            return nil
        }
        let values = zip(members, texts).map { member, text in
            (member.name, text.map { JSONValue.string($0) } ?? JSONValue(member.value))
        }
        return (Payload(bytes: bytes), Dictionary(values) { $1 })
    }

    /// A value's JSON as the client has written it; nil for a string, and for null, which is no text.
    private func writtenText(_ node: JSONNode) -> String? {
        switch node.value {
        case .null, .string: nil
        case .bool, .integer, .number, .array, .object: String(decoding: source(of: node), as: UTF8.self)
        }
    }

    private func object(_ members: [JSONMember], _ texts: [String?]) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                for (member, text) in zip(members, texts) {
                    json.name(member.name)
                    if let text { json.string(text) } else { json.raw(source(of: member.value)) }
                }
            }
        }
    }
}
