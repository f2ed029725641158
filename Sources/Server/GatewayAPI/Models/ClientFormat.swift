import APICore
import APISupport
import JSON
import Providers

/// What every chat API's request is translated to.
struct ModelRequest: Sendable {
    var model: String = ModelChoice.automatic
    var chat = ChatRequest([])
    var isStream: Bool = false
    var affinity: Affinity?
    /// The client wants only the first of the model's tool calls.
    var takesOneToolCall: Bool = false
    /// The parameters that a translation leaves out.
    var dropped: [String] = []
    /// The parameters that only a forwarded request can have, each with the error if no provider accepts it.
    private(set) var essential: [(name: String, problem: Problem)] = []
    private var toolPositions: [String: Int] = [:]

    mutating func require(_ name: String, orFail problem: Problem) {
        if !essential.contains(where: { $0.name == name }) { essential.append((name, problem)) }
    }

    /// A conversation can define a tool again, and providers reject duplicate names.
    mutating func offer(_ tool: ToolDefinition) {
        if let position = toolPositions[tool.name] {
            chat.tools[position] = tool
        } else {
            toolPositions[tool.name] = chat.tools.count
            chat.tools.append(tool)
        }
    }

    /// Keeps a parameter for providers of the client's dialect if it is one of `allowed`, and drops it otherwise.
    mutating func forward(_ name: String, _ value: JSONValue, to dialect: Dialect, ifAmong allowed: Set<String>) {
        if name == "reasoning_effort", let effort = value.stringValue.flatMap(ReasoningEffort.init(rawValue:)),
            allowed.contains(name)
        {
            chat.effort = effort
            return
        }
        // The faster tiers cost more than the configured prices.
        let isDearer = name == "service_tier" && !["auto", "default", "flex"].contains(value.stringValue)
        guard allowed.contains(name), !isDearer else { return dropped.append(name) }
        var extras = chat.extras ?? ExtraParameters(dialect: dialect, members: [])
        extras.members.append(JSONObject.Member(name: name, value: value))
        chat.extras = extras
    }
}

/// What a response says about itself.
struct ResponseIdentity: Sendable {
    let id: String
    /// In seconds since 1970.
    let created: Int64
}

/// One vendor's chat API as its clients speak it: a translation to `ModelRequest`, and back from the router's results.
protocol ClientFormat: Sendable {
    associatedtype Stream: StreamEncoder
    associatedtype Relay: StreamEncoder

    static var dialect: Dialect { get }
    static var operation: OriginalRequest.Operation { get }

    init(_ members: [JSONMember]) throws(Problem)
    var request: ModelRequest { get }
    func response(_ completion: ChatCompletion, _ identity: ResponseIdentity) -> [UInt8]
    func stream(model: String, _ identity: ResponseIdentity) -> Stream
    /// Adds what a provider's own response lacks.
    func repair(_ response: inout JSONNode, _ completion: ChatCompletion, _ identity: ResponseIdentity)
    /// Returns the encoder for a provider's own stream.
    func relay(model: String, _ identity: ResponseIdentity, restorer: PlaceholderRestorer?) -> Relay
}

extension ClientFormat {
    static var operation: OriginalRequest.Operation { .chat }
}

/// Encodes a streamed response as server-sent events.
protocol StreamEncoder {
    /// May be empty.
    mutating func encode(_ events: [ChatEvent]) -> [UInt8]
    /// After the last event.
    mutating func end(usage: TokenUsage) throws(Problem) -> [UInt8]
    /// Instead of `end`.
    mutating func fail(_ problem: Problem) -> [UInt8]
}

extension [UInt8] {
    /// A line break in JSON text is white space, but would end the event's field.
    mutating func appendEvent(_ type: String?, data: [UInt8]) {
        let lineFeed = UInt8(ascii: "\n")
        if let type, !type.isEmpty, !type.contains(where: \.isNewline) { self += "event: \(type)\n".utf8 }
        self += "data: ".utf8
        self += data.contains(lineFeed) ? data.filter { $0 != lineFeed } : data
        self += "\n\n".utf8
    }

    /// Appends an event whose data is a JSON object with the member `type`.
    mutating func appendEvent(_ type: String, _ body: (inout JSONWriter) -> Void) {
        self += "event: \(type)\ndata: ".utf8
        self += JSONWriter.document { json in
            json.object { json in
                json.field("type", type)
                body(&json)
            }
        }
        self += "\n\n".utf8
    }
}

extension JSONNode {
    func required(_ name: String, in field: String) throws(Problem) -> String {
        guard let text = self[name]?.stringValue else { throw .badRequest("\(field).\(name)", "must be a string") }
        return text
    }

    /// A function's name and description, with its schema in the member `schemaName`.
    func toolDefinition(_ field: String, schemaName: String = "parameters") throws(Problem) -> ToolDefinition {
        guard let name = self["name"]?.stringValue else { throw .badRequest("\(field).name", "is required") }
        return ToolDefinition(
            name: name, description: try given("description")?.text("\(field).description") ?? "",
            parameters: given(schemaName).map { JSONValue($0) } ?? ["type": "object", "properties": [:]],
            isStrict: try given("strict")?.flag("\(field).strict"))
    }
}

extension ContentPart {
    /// A part of OpenAI's formats that is neither text nor an image.
    static func other(_ part: JSONNode, fileData: JSONNode?, _ field: String) throws(Problem) -> ContentPart {
        let kind = try part.required("type", in: field)
        guard !kind.hasSuffix("text") else { throw .badRequest("\(field).text", "must be a string") }
        let data = fileData?.stringValue ?? ""
        let pdf = data.hasPrefix(FileSource.pdfPrefix) ? String(data.dropFirst(FileSource.pdfPrefix.count)) : nil
        return .file(FileSource(kind: kind, pdf: pdf))
    }

    static func image(url: String?, detail: String? = nil, _ field: String) throws(Problem) -> ContentPart {
        guard let image = url.flatMap({ ImageSource(url: $0, detail: detail) }) else {
            throw .badRequest(field, "has an image that is neither an http(s) URL nor base64 data")
        }
        return .image(image)
    }
}

extension ChatMessage {
    init(_ role: Role, parts: [ContentPart]) {
        self.init(role, "")
        if !parts.isEmpty { self.parts = parts }
    }

    /// A tool's result. Most providers take no image there, so its images follow as a user's message.
    static func toolResult(_ parts: [ContentPart], for id: String) -> (result: ChatMessage, images: [ContentPart]) {
        var result = ChatMessage(.tool, parts: parts.filter { $0.text != nil })
        if result.text.isEmpty, parts.contains(where: { $0.text == nil }) {
            result.text = "The result is attached to the next message."
        }
        result.toolCallID = id
        return (result, parts.filter { $0.text == nil })
    }
}
