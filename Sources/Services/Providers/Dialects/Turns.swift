import JSON

/// A conversation for vendors that keep the system's words apart and want user and model to take turns: what follows
/// each other in one role becomes one turn.
struct Turns {
    enum Role {
        /// Tools' results too.
        case user
        case model
    }

    /// Nil where there are none.
    let system: String?
    private(set) var turns: [(role: Role, parts: [JSONValue])] = []

    /// `parts` gives what a message consists of on the wire, nothing for an empty one.
    init(_ messages: [ChatMessage], parts: (ChatMessage) -> [JSONValue]) {
        let systems = messages.filter { $0.role == .system }.map(\.text).filter { !$0.isBlank }
        var spoken = messages.filter { $0.role != .system }
        // Without a turn there is nothing to answer.
        let isOnlySystem = spoken.isEmpty
        if isOnlySystem { spoken = systems.map { ChatMessage(.user, $0) } }
        system = systems.isEmpty || isOnlySystem ? nil : systems.joined(separator: "\n\n")
        for message in spoken { add(parts(message), as: message.role == .assistant ? .model : .user) }
    }

    private mutating func add(_ parts: [JSONValue], as role: Role) {
        guard !parts.isEmpty else { return }
        if turns.last?.role == role {
            turns[turns.count - 1].parts += parts
        } else {
            turns.append((role, parts))
        }
    }
}

extension ToolCall {
    /// The arguments as an object, empty where the model wrote something else.
    var argumentObject: JSONValue {
        guard let value = JSONValue.read(Array(arguments.utf8)), case .object = value else { return .object([:]) }
        return value
    }
}

extension [ChatMessage] {
    /// The functions' names by the ids of their calls, for vendors that want a result with the name.
    var toolNames: [String: String] {
        Dictionary(flatMap(\.toolCalls).map { ($0.id, $0.name) }) { _, last in last }
    }
}
