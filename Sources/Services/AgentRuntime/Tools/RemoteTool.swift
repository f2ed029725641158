public import AnalysisKit
public import JSON

/// A tool of an MCP server. A model writes its arguments, and its result is untrusted.
public struct RemoteTool: Sendable {
    /// What the operator has decided about its calls.
    public enum Policy: Sendable {
        /// A user approves the arguments of each call.
        case approval
        /// It needs no approval, but must not run twice.
        case allowed
        /// It needs no approval and may be repeated.
        case readOnly
    }

    public struct Result: Sendable {
        public var text: String
        public var isError: Bool

        public init(text: String, isError: Bool) { (self.text, self.isError) = (text, isError) }
    }

    /// Whatever goes wrong is a result for the model, except cancellation.
    public typealias Call = @Sendable (_ arguments: JSONValue) async throws(AgentError) -> Result

    /// `SERVER/TOOL`
    public let name: String
    let summary: String
    let schema: JSONValue
    /// Identifies the server's address and the tool's definition. An approval holds only for the same one.
    let version: String
    let policy: Policy
    let call: Call

    public init(name: String, summary: String, schema: JSONValue, version: String, policy: Policy, call: @escaping Call)
    {
        (self.name, self.summary, self.schema) = (name, summary, schema)
        (self.version, self.policy, self.call) = (version, policy, call)
    }

    /// Providers accept 64 letters, digits, `_` and `-`. A name that does not map back uniquely gets a hash.
    var modelName: String {
        let joined = name.replacing("/", with: "__", maxReplacements: 1)
        let safe = String(joined.map { $0.isASCII && ($0.isLetter || $0.isNumber || "_-".contains($0)) ? $0 : "_" })
        if safe == joined, safe.utf8.count <= 64, !name.contains("__"), !name.contains("_/") { return safe }
        let hash = name.utf8.reduce(UInt32(0x811C_9DC5)) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
        return "\(safe.prefix(55))_\(String(hash, radix: 16))"
    }
}

/// The MCP tools that a step may use now.
public struct RemoteTools: Sendable {
    public var tools: [RemoteTool] = []
    /// Why others of its agent are left out.
    public var notes: [String] = []

    public init() {}
}
