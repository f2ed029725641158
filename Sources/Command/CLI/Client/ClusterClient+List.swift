import Egress
import JSON
import Node

extension ClusterClient {
    /// A whole list as one answer, however many pages it has.
    /// - Parameter name: of the member with the elements.
    /// - Parameter count: a field of each page that the result has as the sum over all pages.
    func list(_ path: String, _ name: String, summing count: String? = nil) async throws(CommandFailure) -> JSONValue {
        guard var list = try await request(.get, path).body.objectValue else { return .null }
        var elements = list[name]?.arrayValue ?? []
        while let cursor = list["next_cursor"]?.stringValue {
            let page = try await request(.get, "\(path)\(path.contains("?") ? "&" : "?")cursor=\(cursor.percentEncoded)").body
            elements += page[name]?.arrayValue ?? []
            if let count { list[count] = .integer((list[count]?.integerValue ?? 0) + (page[count]?.integerValue ?? 0)) }
            list["next_cursor"] = page["next_cursor"] ?? .null
        }
        list[name] = .array(elements)
        return JSONValue(members: list)
    }
}
