import AgentRuntime
import Foundation
import JSON
import LoopbackClient

/// A running `provider-sim` in the place of one provider.
final class ModelStandIn {
    static let provider = "groq"
    private let process: BinaryProcess
    private let port: Int

    init() async throws {
        let process = try BinaryProcess(["--port", "0"], executable: Binary.folder + "/provider-sim")
        guard await TestNodes.eventually({ process.output.hasSuffix("\n") }),
            // `listening on http://127.0.0.1:PORT …`
            let address = process.output.split(separator: " ").dropFirst(2).first,
            let port = address.split(separator: ":").last.flatMap({ Int($0) })
        else { throw TestNodes.Failure(description: "provider-sim does not start: \(process.error)") }
        (self.process, self.port) = (process, port)
    }

    /// What makes a node ask it, and in the order in which it is told what to say.
    func settings(keyFile: String) -> [String] {
        let address = "http://127.0.0.1:\(port)/\(Self.provider)/openai/v1"
        return [
            "providers=[{id: \(Self.provider), base_url: \"\(address)\", api_key_file: \(keyFile)}]",
            "router.hedge_percent=0",
        ]
    }

    /// - Parameter replies: to the next calls, as `provider-sim --help` describes them.
    func say(_ replies: [JSONValue]) async throws {
        _ = try await control("PUT", "", ["replies": .array(replies)])
    }

    /// The last request as the provider received it: the whole conversation.
    func lastRequest() async throws -> JSONValue {
        let text = try await control("GET", "/last")["body"]?.stringValue ?? ""
        return try AgentJSON.decode(JSONValue.self, from: text.utf8)
    }

    private func control(_ method: String, _ path: String, _ body: JSONValue? = nil) async throws -> JSONValue {
        let connection = try await RawConnection.open(port: port)
        defer { connection.close() }
        let text = try body.map { String(decoding: try AgentJSON.encode($0), as: UTF8.self) }
        let reply = try await connection.request(method, "/control/\(Self.provider)\(path)", body: text, key: nil)
        guard reply.status == 200 else { throw TestNodes.Failure(description: reply.text) }
        return try AgentJSON.decode(JSONValue.self, from: reply.body)
    }
}
