import APICore
import HTTPTypes
import JSON
import Providers

extension Affinity {
    /// Claude Code sends the first header, and Codex the others.
    private static let headers = ["X-Claude-Code-Session-Id", "Session-Id", "Thread-Id"].map {
        HTTPField.Name.known($0)
    }

    /// Returns nil if the client names no session.
    init?(_ call: Call, body: [JSONMember]) {
        var session = body.first { $0.name == "prompt_cache_key" }?.value.stringValue ?? ""
        for name in Self.headers where session.isEmpty { session = call.header(name) ?? "" }
        guard !session.isEmpty else { return nil }
        self.init(session: session)
    }
}
