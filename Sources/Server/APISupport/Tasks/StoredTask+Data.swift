package import APICore
import AgentRuntime
package import ClusterState
import JSON
package import Storage
import Workers

extension StoredTask {
    /// The JSON that a worker has returned for the step; nil if none has.
    package func data(ofStep step: String, files: FileStore?, in state: ClusterState) async throws(Problem) -> [UInt8]?
    {
        guard let result = currentExecutions.first(where: { $0.stepID == step })?.result,
            let data = RawJSON.member("data", of: result)
        else { return nil }
        guard let file = AgentResult.DataFile(inResult: result) else { return Array(data) }
        let values = ValueStore(files: try state.require(files), vault: nil)
        return try await Problem.offLoop { [key] in try await values.result(file, of: key) }
    }
}
