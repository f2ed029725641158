import AgentRuntime
import ClusterState
import Storage

extension EarlierResults {
    /// The uploads and the full lists of findings of the baselines that unfinished tasks name.
    func baselineFiles() async throws(StorageError) -> Set<String> {
        var files: Set<String> = []
        for key in state.baselinesInUse {
            guard let baseline = try await task(key) else { continue }
            files.formUnion(TaskFindings.files(of: baseline))
            if let target = baseline.target, let upload = RemoteInput.uploadID(in: target) { files.insert(upload) }
        }
        return files
    }
}
