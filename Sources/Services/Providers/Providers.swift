// Providers: asking a model, whichever provider has it.
//
// What lives here
//   Chat           what is asked and answered, in no provider's words; tokens and money
//   Configuration  a provider as the operator wrote it, checked as a whole, and as it can be called
//   Catalogue      the providers that are known by name: one YAML file, built into the program
//   Dialects       five wire formats as pure functions: request → JSON, JSON → answer, messages → events
//   Wire           what all dialects rest on: JSON, lines and events of a stream, a vendor's error, its waits
//   Calls          one call: the request that goes out, what the reply means, what a failure means
//   Routing        which provider is called when, and what follows a failure
//
// The way of a call
//   ChatRequest → ProviderCall.chat → Egress → ProviderCall.completion, or for a stream ChatStreamDecoder
//   → ChatCompletion or ChatEvents, or a ProviderFailure with a case for each thing that can be done about it.
//
// A new provider is an entry in the catalogue, or in the operator's own file. A new wire format is a case of Dialect, a
// type that is a WireDialect, and a file of Tests/Swift/ProvidersTests/Conformance/Files for each vendor that speaks it.
//
// The built-in synthesiser, which composes a report from evidence without a model, belongs to the agents.
//
// What may not live here: sockets (Egress has them), what the cluster has decided (it enters as values), model names and
// prices in code, anything about agents.

/// The name of a provider in configuration, results and metrics: lower-case letters, digits, `.`, `_`, `-`.
public struct ProviderID: Sendable, Hashable, Comparable, CustomStringConvertible, Codable {
    public let text: String

    public init(_ text: String) { self.text = text }
    public init(from decoder: any Decoder) throws { text = try decoder.singleValueContainer().decode(String.self) }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(text)
    }

    public static func < (left: ProviderID, right: ProviderID) -> Bool { left.text < right.text }

    public var description: String { text }

    /// The name that results carry when no provider answered; no provider may have it.
    public static let builtin = ProviderID("builtin")
}
