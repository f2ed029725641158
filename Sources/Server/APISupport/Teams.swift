package import APICore
package import Access
import ClusterState
package import JSON
import MCP
import Orchestration

extension Schemas {
    package static let teamName = text(matching: TeamName.pattern, example: "billing")
    package static let newTeam: JSONValue = [
        "anyOf": [teamName, ["type": "null"]],
        "description": "Default: the caller's team, if the caller has exactly one. Null: no team.",
    ]
}

extension RequestHandler {
    /// The team of an object that the caller saves; empty for none.
    /// - Parameter current: nil for a new object.
    package func team(_ field: JSONNode?, current: String? = nil, _ call: Call) throws(Problem) -> String {
        if let field, !field.isNull, !TeamName.isValid(field.stringValue ?? "") {
            throw .invalid("team", "must be null, or \(TeamName.expectation)")
        }
        return try team(named: field.map { $0.stringValue ?? "" }, current: current, call)
    }

    /// - Parameter requested: nil for the caller's default, and empty for no team.
    func team(named requested: String?, current: String?, _ call: Call) throws(Problem) -> String {
        do throws(TeamRefusal) {
            return try call.caller.team(requested: requested, current: current, in: cluster.state)
        } catch {
            throw error.isForbidden ? Problem(.forbidden, error.reason) : .invalid("team", error.reason)
        }
    }
}

extension MCPServer {
    package func isUsable(by caller: Principal) -> Bool { ownership.map(caller.reaches) ?? true }
}
