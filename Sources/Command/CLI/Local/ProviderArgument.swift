import ArgumentParser
import FoundationEssentials
import JSON
import Node

/// The value of `--provider`: `ID[:MODEL][@URL]`.
struct ProviderArgument: Sendable {
    static let help = ArgumentHelp(
        "Use a model provider. Repeatable.",
        discussion: """
            An ID of amas config providers, whose key is in its usual variable: openai, groq, ollama:qwen3. Or \
            llama.cpp, by default on port 8080. Or any OpenAI-compatible server: local:qwen3@http://10.0.0.7:8000/v1.
            """, valueName: "id[:model][@url]")
    private static let llamaURL = "http://127.0.0.1:8080/v1"
    /// That of the catalogue's local server.
    private static let localTier: Int64 = 6

    /// An entry of the setting `providers`.
    let entry: JSONValue

    init(_ text: String) throws {
        let address = text.firstRange(of: "@http")
        let names = text[..<(address?.lowerBound ?? text.endIndex)].split(separator: ":", maxSplits: 1)
        let id = (names.first ?? "").lowercased()
        var fields: [String: JSONValue] = ["id": .string(id)]
        fields["model"] = names.dropFirst().first.map { .string(String($0)) }
        fields["base_url"] = address.map { .string(String(text[$0.lowerBound...].dropFirst())) }
        if let variables = try EnvironmentProvider.keyVariables(of: id) {
            guard try variables.isEmpty || EnvironmentProvider.all().contains(where: { $0.id == id }) else {
                throw ValidationError("\(id) needs its API key: set \(variables.joined(separator: " or "))")
            }
            entry = JSONValue(members: fields)
            return
        }
        var defaults: [String: JSONValue] = ["dialect": "openai", "tier": .integer(Self.localTier)]
        if id == "llama.cpp" {
            // Its server has one model, and accepts any name for it.
            defaults.merge(["base_url": .string(Self.llamaURL), "model": "default"]) { $1 }
            fields["id"] = "llama-cpp"
        }
        fields.merge(defaults) { given, _ in given }
        guard fields["model"] != nil, fields["base_url"] != nil else {
            throw ValidationError(
                "amas config providers has no provider \"\(id)\"; for an OpenAI-compatible server, give \(id):MODEL@URL"
            )
        }
        entry = JSONValue(members: fields)
    }
}
