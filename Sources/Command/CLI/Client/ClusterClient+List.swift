import Egress
import JSON
import Node

extension ClusterClient {
    /// A whole list as one answer, however many pages it has.
    /// - Parameter name: of the member with the elements.
    func list(_ path: String, _ name: String) async throws(CommandFailure) -> JSONValue {
        guard var list = try await request(.get, path).body.objectValue else { return .null }
        var elements = list[name]?.arrayValue ?? []
        while let cursor = list["next_cursor"]?.stringValue {
            let page = try await request(.get, "\(path)\(path.contains("?") ? "&" : "?")cursor=\(cursor.percentEncoded)").body
            elements += page[name]?.arrayValue ?? []
            list["next_cursor"] = page["next_cursor"] ?? .null
        }
        list[name] = .array(elements)
        return JSONValue(members: list)
    }
}
