import NIOCore
import NIOHTTP1

/// `/control`: how tests steer the stand-in while it runs.
struct ControlRoutes {
    let providers: ProviderTable

    /// - Parameter path: after `/control`.
    func answer(_ request: Request, path: Substring) -> Answer {
        let parts = path.split(separator: "/").map(String.init)
        do throws(ControlError) {
            switch (request.head.method, parts.count) {
            case (.GET, 0):
                let members = providers.all.map { "\(JSON.quoted($0.name)):\($0.summary)" }
                return Answer("{" + members.joined(separator: ",\n") + "}")
            case (.GET, 1): return Answer(try provider(parts[0]).summary)
            case (.GET, 2) where parts[1] == "calls": return Answer(try provider(parts[0]).calls)
            case (.GET, 2) where parts[1] == "last":
                guard let last = try provider(parts[0]).last else { throw ControlError("no request received yet") }
                return Answer(last.description)
            case (.PUT, 1):
                guard let json = JSONReader.read(request.body) else { throw ControlError("the body is not JSON") }
                let behaviour = try Behaviour(json)
                if parts[0] == "*" { providers.behave(behaviour) } else { try provider(parts[0]).behave(behaviour) }
                return Answer("{}")
            case (.DELETE, 1):
                if parts[0] == "*" { providers.reset() } else { try provider(parts[0]).reset() }
                return Answer("{}")
            default: return Answer(#"{"error":"no such route; see provider-sim --help"}"#, status: 404)
            }
        } catch {
            return Answer(#"{"error":\#(JSON.quoted(error.message))}"#, status: 400)
        }
    }

    private func provider(_ name: String) throws(ControlError) -> Provider {
        guard let provider = providers[name] else { throw ControlError("there are \(Limits.providers) providers") }
        return provider
    }
}

/// A request as it was received.
struct Request: Sendable {
    var head: HTTPRequestHead
    /// Empty if it was longer than ``Limits/bodyBytes``.
    var body: ByteBuffer
    var isTooLong = false

    /// As JSON; the body as text.
    var description: String {
        let headers = head.headers.map { "[\(JSON.quoted($0.name)),\(JSON.quoted($0.value))]" }
        return #"{"method":"\#(head.method.rawValue)","path":\#(JSON.quoted(head.uri)),"#
            + #""headers":[\#(headers.joined(separator: ","))],"body":\#(JSON.quoted(String(buffer: body)))}"#
    }
}
