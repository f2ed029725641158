import ClusterState
import Egress
import Glibc
import JSON
import Node

extension ClusterClient {
    private static let fileMode: mode_t = 0o644

    /// Streams a stored file to disk. It appears there only if its digest is right, and never replaces another file.
    /// - Parameters:
    ///   - route: the path and query of the request; by default those of an ordinary file.
    ///   - sha256: the digest in the file's reference; by default the one in the response.
    ///   - destination: returns the path, given the name in the response.
    /// - Returns: the path.
    func save(
        file id: String, route: String? = nil, sha256: String? = nil, destination: @escaping (String) -> String
    ) async throws -> String {
        var headers: [HTTPHeader] = []
        var path = ""
        var draft: DurableFile.Draft?
        var digest = StreamDigest()
        do throws(CommandFailure) {
            try await download(route ?? "/api/v1/files/\(id.percentEncoded)") { piece in
                let target = try draft ?? DurableFile.Draft(of: path, mode: Self.fileMode, force: false)
                draft = target
                try target.append(piece)
                digest.update(piece)
            } onHeaders: { received in
                headers = received
                path = destination(LocalFileName.name(inDisposition: received["content-disposition"] ?? "") ?? id)
            }
        } catch {
            throw CommandFailure(code: error.code, message: "cannot download \(id): \(error.message)")
        }
        let expected = sha256 ?? headers["x-amas-sha256"] ?? "none"
        guard digest.text == expected else {
            throw CommandFailure(
                code: .failed, message: "\(id) was not saved: its SHA-256 is \(digest.text), not \(expected)")
        }
        do {
            // An empty file has no pieces.
            let complete = try draft ?? DurableFile.Draft(of: path, mode: Self.fileMode, force: false)
            try complete.commit()
        } catch {
            throw CommandFailure(code: .failed, message: "cannot save \(id): \(error)")
        }
        return path
    }

    /// The data of a task's results, including that which is too large for the task's document.
    func resultData(of task: JSONValue) async throws(CommandFailure) -> [JSONValue] {
        var values = ResultFiles.inlineData(of: task)
        let id = TaskPrinting.plain(task["task_id"]).percentEncoded
        for step in ResultFiles.stepsWithLargeData(in: task) {
            var bytes: [UInt8] = []
            try await download("/api/v1/tasks/\(id)/data?consistency=strong&step=\(step.percentEncoded)") {
                bytes += $0
            }
            if let value = JSONValue.read(bytes) { values.append(value) }
        }
        return values
    }
}
