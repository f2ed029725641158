import AgentRuntime
public import ClusterState
public import Egress
import JSON
public import Secrets
import SwiftProtobuf
import Synchronization
public import Telemetry

/// The whole URL and the headers of a server. Its JSON is the stored format of the server's secret.
public struct MCPCredentials: Codable, Sendable, CustomReflectable {
    public var url: String
    public var headers: [String: String]

    public init(url: String, headers: [String: String]) { (self.url, self.headers) = (url, headers) }

    public var customMirror: Mirror { Mirror(self, children: []) }
}

/// Finds and connects to the MCP servers of the replicated state and of this node's configuration.
public final class MCPServers: Sendable {
    /// Processes of one configured server on one node.
    private static let processLimit: SharedLimit = SharedLimit(16)
    private static let serverLimit: SharedLimit = SharedLimit(200)

    private let configured: [StdioServer]
    private let client: EgressClient
    private let vault: SecretVault
    let tenant: String
    private let version: String
    /// The owner of each running process, by server.
    private let processes = Mutex<[String: [String]]>([:])
    let calls: CounterFamily

    /// - Parameter version: of AMAS.
    public init(
        configured: [StdioServer], client: EgressClient, vault: SecretVault, tenant: String, version: String,
        registry: MetricsRegistry
    ) {
        (self.configured, self.client, self.vault, self.tenant, self.version) = (
            configured, client, vault, tenant, version
        )
        calls = registry.counters(
            "amas_mcp_tool_calls_total",
            help: "Calls of MCP servers' tools: ok, error (reported by the tool) or failed.",
            labels: ["server", .known("result", ["ok", "error", "failed"])])
    }

    /// Sorted by name.
    public func all(in state: ClusterState) -> [StoredServer] {
        Set(state.documents(tenant, MCPServer.collection).map(\.id) + configured.map(\.name)).sorted()
            .compactMap { find($0, in: state) }
    }

    public func table(in state: ClusterState) -> SharedTable {
        let names: Set<String> = Set(state.documents(tenant, MCPServer.collection).map(\.id) + configured.map(\.name))
        return SharedTable(name: "mcp_servers", limit: Self.serverLimit, total: names.count) { user in
            names.count { self.find($0, in: state)?.server.ownership?.owner == user }
        }
    }

    public func find(_ name: String, in state: ClusterState) -> StoredServer? {
        state.document(tenant, MCPServer.collection, name).flatMap(StoredServer.init)
            ?? (configured.contains { $0.name == name } ? StoredServer(MCPServer(name: name)) : nil)
    }

    public func credentials(of server: MCPServer, in state: ClusterState) async throws(SecretError) -> MCPCredentials {
        guard server.hasCredentials else { return MCPCredentials(url: server.url, headers: [:]) }
        guard let record = state.secret(tenant: tenant, name: server.secretName) else { throw .damaged }
        let secret = try await vault.open(record, tenant: tenant, name: server.secretName)
        guard let credentials = try? AgentJSON.decode(MCPCredentials.self, from: secret.reveal().utf8) else {
            throw .damaged
        }
        return credentials
    }

    /// The change that stores a server with another URL or other headers.
    public func change(
        _ stored: StoredServer, to credentials: MCPCredentials, at url: EgressURL, in state: ClusterState
    ) async throws(SecretError) -> DocumentsChanged {
        var stored = stored
        (stored.server.url, stored.server.headerNames) = (url.description, credentials.headers.keys.sorted())
        stored.server.hasCredentials = !credentials.headers.isEmpty || url.text != url.description
        var change = stored.change
        change.secret = removingSecret(of: stored.server, in: state)
        guard stored.server.hasCredentials else { return change }
        change.secret.record.origin = url.endpoint.description
        let plain = Secret(String(decoding: (try? AgentJSON.encode(credentials)) ?? [], as: UTF8.self))
        try await vault.seal(plain, in: &change.secret.record, tenant: tenant, name: stored.server.secretName)
        return change
    }

    public func deletion(of stored: StoredServer, in state: ClusterState) -> DocumentsChanged {
        var change = stored.change
        change.changes[0].clearRecord()
        change.secret = removingSecret(of: stored.server, in: state)
        return change
    }

    private func removingSecret(of server: MCPServer, in state: ClusterState) -> SecretChanged {
        .with {
            ($0.name, $0.observedRevision) = (
                server.secretName, state.secret(tenant: tenant, name: server.secretName)?.revision ?? 0
            )
        }
    }

    /// The server with the tools that it lists now. Its revision is probed again.
    public func refreshed(_ server: MCPServer, with credentials: MCPCredentials) async throws(MCPError) -> MCPServer {
        var server = server
        server.protocolVersion = ""
        let connection = try await connect(server, with: credentials)
        await connection.close()
        return connection.server
    }

    /// Opens a session and lists the tools.
    func connect(_ server: MCPServer, with credentials: MCPCredentials) async throws(MCPError) -> MCPConnection {
        let (makeTransport, secrets, release) = try transport(to: server, with: credentials)
        let client = MCPClient(
            revision: server.protocolVersion.isEmpty ? nil : server.protocolVersion, clientVersion: version,
            makeTransport: makeTransport)
        let close: @Sendable () async -> Void = {
            await client.close()
            release()
        }
        do throws(MCPError) {
            let session = try await client.connect()
            var server = server
            let now = UInt64(clamping: WallTime.system().microsecondsSince1970)
            server.update(await client.tools, protocolVersion: session.version, at: now)
            return MCPConnection(server: server, client: client, secrets: secrets, close: close)
        } catch {
            await close()
            guard case .remote(let code, let message, let versions) = error else { throw error }
            throw .remote(code: code, message: secrets.masked(in: message), supportedVersions: versions)
        }
    }

    private func transport(
        to server: MCPServer, with credentials: MCPCredentials
    ) throws(MCPError) -> (MCPClient.TransportFactory, secrets: [Secret], release: @Sendable () -> Void) {
        guard server.url.isEmpty else {
            guard let url = try? EgressURL(credentials.url) else {
                throw .notSent("its URL is invalid", mayPass: false)
            }
            let headers = credentials.headers.sorted { $0.key < $1.key }.map {
                HTTPHeader($0.key, secret: Secret($0.value))
            }
            // The token of `Bearer TOKEN`, and the values in the query.
            let tokens =
                credentials.headers.values.compactMap { $0.split(separator: " ").last }
                + credentials.url.drop { $0 != "?" }.split(separator: "&").compactMap {
                    $0.split(separator: "=", maxSplits: 1).last
                }
            let connect: MCPClient.TransportFactory = { [client] () async throws(MCPError) in
                HTTPTransport(url: url, credentials: headers, client: client)
            }
            return (connect, tokens.map { Secret(String($0)) }, {})
        }
        guard let program = configured.first(where: { $0.name == server.name }) else {
            throw .notSent("it is not in this node's mcp.servers; all nodes need the same entries", mayPass: true)
        }
        let owner: String = WorkOwner.current
        let isAdmitted: Bool = processes.withLock { processes in
            let owners: [String] = processes[program.name] ?? []
            guard Self.processLimit.admits(total: owners.count, own: owners.count(where: { $0 == owner })) else {
                return false
            }
            processes[program.name] = owners + [owner]
            return true
        }
        guard isAdmitted else { throw .busy }
        let release: @Sendable () -> Void = {
            self.processes.withLock { processes in
                guard let index = processes[program.name]?.firstIndex(of: owner) else { return }
                processes[program.name]?.remove(at: index)
            }
        }
        let start: MCPClient.TransportFactory = { () async throws(MCPError) in try await StdioTransport.start(program) }
        return (start, program.secrets, release)
    }
}

extension [Secret] {
    /// Short values are ordinary words and numbers.
    func masked(in text: String) -> String { filter { $0.reveal().utf8.count >= 8 }.reduce(text) { $1.masked(in: $0) } }
}
