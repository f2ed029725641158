package import ClusterState
import FoundationEssentials
import JSON
import SwiftProtobuf

extension TaskSpec {
    /// What nesting adds to the context of a turn.
    static let turnContextOverheadBytes = #"{"turn":}"#.utf8.count

    /// Passes `task.rule` and `origin` from a turn to the turns that its descendants send. The tasks in between keep
    /// them nested, so that a rule for replies does not match their results.
    package mutating func inheritTurnContext(from parent: TaskSpec) {
        let stored = JSONValue.read(Array(parent.automation.context))
        guard let context = parent.isTurn ? stored : stored?["turn"] else { return }
        let inherited: JSONValue = isTurn ? context : ["turn": context]
        automation.context = Data(inherited.written())
    }
}
