import FoundationEssentials
import JSON

/// How the items that a run adds to a conversation's history compare with the recorded ones.
enum HistoryMatch {
    /// Equal, except for the metadata of a framework's messages.
    case equal
    /// Only IDs and times of the agent's own differ. They may be new in every run, or they may be data.
    case undecided
    case different

    /// What the OpenAI Agents SDK, PydanticAI and LangChain add to a message, a part of it or a tool call.
    private static let metadata: Set<String> = [
        "id", "call_id", "tool_call_id", "timestamp", "usage_metadata", "response_metadata", "provider_data",
        "provider_details", "provider_name",
    ]
    /// The other fields of a PydanticAI message describe the model call.
    private static let pydanticContent: Set<String> = ["kind", "parts", "state", "metadata"]
    private static let messageTypes: Set<String> = [
        "message", "reasoning", "function_call", "function_call_output", "tool_call",
    ]
    private static let variableWords: Set<String> = ["id", "at", "ts", "time", "timestamp"]

    init(_ before: JSONValue, _ after: JSONValue) {
        let old = Self.withoutMetadata(before)
        let new = Self.withoutMetadata(after)
        if old.isIdentical(to: new) {
            self = .equal
        } else {
            self = Self.withoutIDsAndTimes(old).isIdentical(to: Self.withoutIDsAndTimes(new)) ? .undecided : .different
        }
    }

    private static func withoutMetadata(_ value: JSONValue, isMessage: Bool = false) -> JSONValue {
        if let elements = value.arrayValue { return .array(elements.map { withoutMetadata($0) }) }
        guard case .object(let object) = value else { return value }
        let isPydantic = object["parts"] != nil && (object["kind"] == "request" || object["kind"] == "response")
        let hasMetadata =
            isMessage || object["part_kind"] != nil || messageTypes.contains(object["type"]?.stringValue ?? "")
        let wrapsMessage = object["$class"]?.stringValue?.hasPrefix("langchain_core.messages.") == true
        let members = object.members.filter {
            isPydantic ? pydanticContent.contains($0.name) : !(hasMetadata && metadata.contains($0.name))
        }
        return JSONValue(pairs: members.map { ($0.name, withoutMetadata($0.value, isMessage: wrapsMessage)) })
    }

    private static func withoutIDsAndTimes(_ value: JSONValue) -> JSONValue {
        switch value {
        case .array(let elements): .array(elements.map(withoutIDsAndTimes))
        case .object(let object):
            JSONValue(
                pairs: object.members.map { ($0.name, namesIDOrTime($0.name) ? .null : withoutIDsAndTimes($0.value)) })
        case .string(let text): UUID(uuidString: text) == nil ? value : .null
        case .null, .bool, .integer, .number: value
        }
    }

    /// Decides by the last word, as in `order_id` and `createdAt`.
    private static func namesIDOrTime(_ name: String) -> Bool {
        let word = name.split(separator: "_").last ?? ""
        return variableWords.contains(word.lowercased())
            || variableWords.contains(word[(word.lastIndex(where: \.isUppercase) ?? word.startIndex)...].lowercased())
    }
}
