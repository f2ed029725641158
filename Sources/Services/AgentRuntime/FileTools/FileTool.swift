import AnalysisKit
import JSON

/// A tool with which a model works on the step's input.
public enum FileTool: String, Sendable, CaseIterable {
    case listFiles = "list_files"
    case readFile = "read_file"
    case searchFiles = "search_files"
    case addFinding = "add_finding"
    case doubtFinding = "doubt_finding"
    case cite
    case writeFile = "write_file"
    case editFile = "edit_file"
    case runCommand = "run_command"

    public static let reading: [FileTool] = [.listFiles, .readFile, .searchFiles]
    public static let reviewing: [FileTool] = reading + [.addFinding, .doubtFinding]
    public static let writing: [FileTool] = [.writeFile, .editFile, .runCommand]

    public var summary: String { definition(commands: []).summary }

    /// - Parameter commands: the names that `run_command` accepts.
    func definition(commands: [String]) -> ReasoningTool {
        let text: JSONValue = ["type": "string"]
        let number: JSONValue = ["type": "integer"]
        func choice(_ names: [String]) -> JSONValue { ["type": "string", "enum": .array(names.map(JSONValue.string))] }
        func tool(
            _ summary: String, _ required: KeyValuePairs<String, JSONValue>,
            optional: KeyValuePairs<String, JSONValue> = [:]
        ) -> ReasoningTool {
            let properties = (Array(required) + Array(optional)).map { (name: $0.key, value: $0.value) }
            let schema: JSONValue = [
                "type": "object", "properties": JSONValue(pairs: properties),
                "required": .array(required.map { .string($0.key) }),
            ]
            return ReasoningTool(name: rawValue, summary: summary, schema: schema)
        }
        switch self {
        case .listFiles:
            return tool("Lists the files of the input, or of one directory.", [:], optional: ["path": text])
        case .readFile:
            return tool("Reads a file.", ["path": text], optional: ["start_line": number, "end_line": number])
        case .searchFiles:
            return tool(
                "Finds lines that contain a text, ignoring case. It is not a regular expression.", ["query": text],
                optional: ["path": text])
        case .addFinding:
            let severities = choice(Severity.allCases.map(\.rawValue))
            return tool(
                "Reports a problem that the evidence lacks. Quote its lines exactly.",
                ["path": text, "quote": text, "title": text, "severity": severities],
                optional: ["line": number, "description": text, "remediation": text])
        case .doubtFinding: return tool("Marks a finding as probably wrong.", ["id": text, "reason": text])
        case .cite:
            return tool("Checks an exact quote, and returns its mark for your answer.", ["path": text, "quote": text])
        case .writeFile: return tool("Creates a file, or replaces its whole content.", ["path": text, "content": text])
        case .editFile:
            return tool(
                "Replaces a text that occurs once in a file.", ["path": text, "old_text": text, "new_text": text])
        case .runCommand: return tool("Runs a command on the files with your changes.", ["name": choice(commands)])
        }
    }
}

/// The arguments that a model has written for a file tool.
struct FileToolArguments {
    private let members: [String: JSONValue]

    init(_ json: String) throws {
        guard let members = JSONValue.read(Array((json.isEmpty ? "{}" : json).utf8))?.objectValue else {
            throw ToolRefusal("the arguments are not a complete JSON object; write a long file in several edits")
        }
        self.members = members
    }

    subscript(name: String) -> String? { members[name]?.stringValue }

    func text(_ name: String, mayBeEmpty: Bool = false) throws -> String {
        guard let text = self[name], mayBeEmpty || !text.isEmpty else {
            throw ToolRefusal("'\(name)' is required, as a string")
        }
        return text
    }

    func line(_ name: String) -> Int? {
        let number = members[name]?.integerValue ?? self[name].flatMap { Int64($0) }
        return number.flatMap { $0 > 0 ? Int(Int32(clamping: $0)) : nil }
    }
}
