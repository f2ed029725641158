import AgentRuntime
public import ClusterState
import FoundationEssentials
public import JSON
import SwiftProtobuf

/// A registered MCP server with what an operator has accepted of its tools. Its JSON is a stored format.
public struct MCPServer: Codable, Sendable, Equatable {
    public static let namePattern: String = "^[a-z0-9][a-z0-9_-]{0,39}$"
    public static let defaultTimeoutSeconds: Int = 60
    static let collection: String = "mcp_server"

    public var name: String
    /// Without its query, which is sealed with the headers. Empty for a server of the configuration file.
    public var url: String = ""
    /// Whether a secret holds the whole URL and the headers.
    public var hasCredentials: Bool = false
    public var headerNames: [String] = []
    /// For one tool call.
    public var timeoutSeconds: Int = MCPServer.defaultTimeoutSeconds
    public var protocolVersion: String = ""
    /// When its tools were last stored, in microseconds since 1970; 0 if never.
    public var listedWall: UInt64 = 0
    public var tools: [MCPTool] = []
    /// Nil for a server of the configuration file or of an older release. All teams may use those.
    public var ownership: Ownership?

    public init(name: String) { self.name = name }

    public static func isName(_ text: String) -> Bool {
        (1...40).contains(text.utf8.count)
            && text.utf8.enumerated().allSatisfy { place, byte in
                (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte) || place > 0 && "_-".utf8.contains(byte)
            }
    }

    /// Users' secrets cannot have a colon in their names.
    var secretName: String { "mcp:\(name)" }

    /// Takes the tools that the server lists now. The first list is accepted as it is.
    mutating func update(_ listed: [JSONValue], protocolVersion: String, at wallTime: UInt64) {
        let known = Dictionary(tools.map { ($0.name, $0) }) { first, _ in first }
        var names: Set<String> = []
        tools = listed.compactMap(MCPTool.init).filter { names.insert($0.name).inserted }.map { tool in
            var tool = tool
            if let old = known[tool.name] {
                tool.policy = old.policy
                let accepted = old.accepted ?? old.definition
                tool.isNew = old.isNew
                if !old.isNew, MCPTool.digest(of: accepted) != tool.digest { tool.accepted = accepted }
            } else {
                tool.isNew = listedWall != 0
            }
            return tool
        }
        // A tool that comes back is compared with what was accepted.
        for var tool in known.values.sorted(by: { $0.name < $1.name }) where !names.contains(tool.name) && !tool.isNew {
            tool.isMissing = true
            tools.append(tool)
        }
        (self.protocolVersion, listedWall) = (protocolVersion, wallTime)
    }
}

public struct MCPTool: Codable, Sendable, Equatable {
    public enum Policy: String, Codable, Sendable, CaseIterable {
        case approval, allowed
        case readOnly = "read_only"
        case disabled
    }

    public enum Status: String, Sendable, CaseIterable {
        case accepted, new, changed, missing
    }

    /// The members of the server's last listing that can steer a model or change a call.
    public let definition: JSONValue
    public var policy: Policy = .approval
    /// The definition that was accepted, if that is another one.
    public internal(set) var accepted: JSONValue?
    var isNew: Bool = false
    var isMissing: Bool = false

    /// Nil for a tool without a valid name.
    init?(_ listed: JSONValue) {
        guard let name = listed["name"]?.stringValue, (1...128).contains(name.utf8.count), name != "*",
            name.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else { return nil }
        let kept: Set<String> = ["name", "title", "description", "inputSchema", "outputSchema", "annotations"]
        let members = JSONValue(members: (listed.objectValue ?? [:]).filter { kept.contains($0.key) })
        // As it is after it has been stored: with sorted members.
        guard let stored = try? AgentJSON.decode(JSONValue.self, from: AgentJSON.encode(members)) else { return nil }
        definition = stored
    }

    public var name: String { definition["name"]?.stringValue ?? "" }
    public var summary: String { definition["description"]?.stringValue ?? "" }
    public var inputSchema: JSONValue { definition["inputSchema"] ?? ["type": "object"] }
    public var digest: String { Self.digest(of: definition) }
    public var status: Status { isMissing ? .missing : isNew ? .new : accepted == nil ? .accepted : .changed }

    public mutating func accept() { (accepted, isNew) = (nil, false) }

    static func digest(of value: JSONValue) -> String {
        var digest = StreamDigest()
        digest.update((try? AgentJSON.encode(value)) ?? [])
        return digest.text
    }
}

/// A server as it was read. A change is committed on condition of this revision.
public struct StoredServer: Sendable {
    public var server: MCPServer
    /// 0 for one that is not stored yet.
    public var revision: UInt64 = 0

    public init(_ server: MCPServer) { self.server = server }

    init?(_ document: StoredDocument) {
        guard let server = try? AgentJSON.decode(MCPServer.self, from: document.record.body) else { return nil }
        (self.server, revision) = (server, document.record.revision)
    }

    /// Stores `server`.
    public var change: DocumentsChanged {
        var change = DocumentChange()
        (change.collection, change.id) = (MCPServer.collection, server.name)
        (change.isConditional, change.observedRevision) = (true, revision)
        change.record.body = Data((try? AgentJSON.encode(server)) ?? [])
        return .with { $0.changes = [change] }
    }
}
