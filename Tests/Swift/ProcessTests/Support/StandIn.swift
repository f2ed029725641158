import AgentRuntime
import Foundation
import JSON
import LoopbackClient
import Programs
import TestSupport

/// A running `provider-sim`: every provider of the shipped catalogue, with faults on request.
final class StandIn: Sendable {
    let port: Int
    private let process: Process

    /// In the order in which they are asked.
    static let providers = [
        "cerebras", "nvidia", "groq", "deepseek", "codestral", "glm", "gemini", "grok", "cohere", "kimi", "qwen",
        "gpt-oss",
        "chutes", "openai", "anthropic", "mistral",
    ]

    /// Runs one for the time of `body`.
    static func run(_ body: (StandIn) async throws -> Void) async throws {
        let standIn = try await StandIn()
        defer { standIn.process.terminate() }
        try await body(standIn)
    }

    private init() async throws {
        let output = Pipe.make()
        process = Process()
        process.executableURL = URL(fileURLWithPath: ClusterProcesses.project + "/.build/debug/provider-sim")
        process.arguments = ["--port", "0"]
        process.standardOutput = output
        try process.start()
        // `listening on http://127.0.0.1:PORT …`
        let line = output.fileHandleForReading.availableData
        let words = String(decoding: line, as: UTF8.self).split(separator: " ")
        guard words.count > 2, let port = Int(words[2].split(separator: ":").last ?? "") else {
            throw Script.Failure(description: "provider-sim does not start: \(String(decoding: line, as: UTF8.self))")
        }
        self.port = port
    }

    /// What makes nodes ask this one instead of the vendors. The rest of each provider is as shipped.
    /// - Parameter names: of those that are configured; all, if nil.
    func environment(_ names: [String]? = nil, firstByteSeconds: Double = 2) -> [String: String] {
        let paths = [
            "groq": "/openai/v1", "deepseek": "", "glm": "/api/paas/v4", "gemini": "/v1beta", "cohere": "/v2",
            "qwen": "/compatible-mode/v1", "gpt-oss": "/api/v1",
        ]
        let lines = (names ?? Self.providers).map { name in
            """
            - {id: \(name), base_url: "http://127.0.0.1:\(port)/\(name)\(paths[name] ?? "/v1")", api_key_env: STAND_IN_KEY, \
            first_byte_timeout_seconds: \(firstByteSeconds)}
            """
        }
        return ["AMAS_PROVIDERS": lines.joined(separator: "\n"), "STAND_IN_KEY": "sk-stand-in"]
    }

    /// - Parameter behaviour: as `provider-sim --help` describes it.
    func set(_ provider: String, _ behaviour: String) async throws {
        try await control("PUT", provider, behaviour)
    }

    /// It is healthy, and its counts begin anew.
    func forget(_ provider: String) async throws { try await control("DELETE", provider, nil) }
    func heal(_ provider: String) async throws { try await set(provider, "{}") }

    struct Counts {
        var calls: Int
        var inFlight: Int
        var maxInFlight: Int
    }

    func counts(_ provider: String) async throws -> Counts {
        let json = try await control("GET", provider, nil)
        return Counts(
            calls: Int(json["calls"]?.integerValue ?? 0), inFlight: Int(json["in_flight"]?.integerValue ?? 0),
            maxInFlight: Int(json["max_in_flight"]?.integerValue ?? 0))
    }

    @discardableResult
    private func control(_ method: String, _ provider: String, _ body: String?) async throws -> JSONValue {
        let connection = try await RawConnection.open(port: port)
        defer { connection.close() }
        let reply = try await connection.request(method, "/control/\(provider)", [:], body: body, key: nil)
        guard (200..<300).contains(reply.status) else {
            throw Script.Failure(description: "provider-sim refuses: \(reply.text)")
        }
        return reply.json
    }
}
