import AgentRuntime
package import ClusterState
import JSON

extension ClusterState {
    /// The uploads that schedules and rules name, also paused ones. Reads all of them.
    package var uploadsOfAutomation: Set<String> {
        let definitions =
            Schedule.registry.all(in: self).map(\.definition) + Rule.registry.all(in: self).map(\.definition)
        var inputs: [JSONValue?] = []
        for definition in definitions {
            guard let task = definition["task"] else { continue }
            inputs += [definition["baseline_target"], task["baseline_file"]]
            let steps = task["plan"]?["steps"]?.arrayValue ?? []
            for part in [task] + steps {
                inputs.append(part["target"])
                for parameter in part["parameters"]?.members ?? [] { inputs.append(parameter.value) }
            }
        }
        return Set(inputs.compactMap { $0?.stringValue.flatMap(RemoteInput.uploadID) })
    }
}
