import JSON

/// The place of a parameter that a provider's error names, such as `tools.3.custom.input_examples`. Array indices are
/// left out, so that it stands for that parameter in all elements.
struct ParameterPath: Sendable, Hashable {
    /// The text before and after the path in the errors of OpenAI, Azure, Bedrock and Anthropic.
    private static let wordings: [(before: String, after: String)] = [
        ("Unsupported parameter: '", "'"), ("Unknown parameter: '", "'"), ("Unsupported value: '", "'"),
        ("Unrecognized request argument supplied: ", ""), ("Unrecognized request arguments supplied: ", ","),
        ("Malformed input request: #: extraneous key [", "]"), ("`", "` is deprecated"),
        ("", ": Extra inputs are not permitted"), ("", ": Input should be '"),
    ]

    private let segments: [String]

    init?(rejectedBy message: Substring) {
        for (before, after) in Self.wordings where message.hasPrefix(before) {
            let rest = message.dropFirst(before.count)
            let path = rest.prefix { $0.isLetter || $0.isNumber || "_.[]".contains($0) && String($0) != after }
            let names = path.split { ".[]".contains($0) }.filter { Int($0) == nil }
            guard !names.isEmpty, rest[path.endIndex...].hasPrefix(after) else { continue }
            segments = names.map { String($0) }
            return
        }
        return nil
    }

    var text: String { segments.joined(separator: ".") }
    var lastName: String { segments.last ?? "" }

    /// Returns whether the body had the parameter.
    func remove(from body: inout JSONNode) -> Bool { Self.remove(segments[...], from: &body) }

    private static func remove(_ path: ArraySlice<String>, from node: inout JSONNode) -> Bool {
        guard let name = path.first else { return false }
        var isFound = false
        if case .array = node.value {
            node.editChildren { _, element in if remove(path, from: &element) { isFound = true } }
        } else if path.count == 1 {
            isFound = node[name] != nil
            node.set(name, to: nil)
        } else {
            node.edit(name) { isFound = remove(path.dropFirst(), from: &$0) }
            // Anthropic's paths include the variant of each union. A tool without a type is `custom`.
            let variant = (node["type"] ?? node["role"])?.stringValue ?? "custom"
            if !isFound, name == variant { isFound = remove(path.dropFirst(), from: &node) }
        }
        return isFound
    }
}
