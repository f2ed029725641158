import APICore
import APISupport
import ClusterState
import HTTPTypes
import Storage
import SwiftProtobuf
import Workers

extension WorkRoutes {
    /// `POST /api/v1/work/upload`. The submission has checked that the task's uploads are its creator's.
    func download(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["lease", "upload_id"])
        let text = fields.requiredText("lease", Self.leaseBytes)
        let id = fields.requiredText("upload_id", 1...Limits.version1.identifierBytes)
        try fields.check()
        let job = try await readingLease(text, call).job
        let task = try await recordedStep(of: job)?.task ?? job.task
        guard task.spec.uploads.contains(id) else {
            throw Problem(.notFound, "the task does not name this upload as upload:ID in its target or in a parameter")
        }
        guard let file = try await Problem.offLoop({ try await files.file(id, .upload, tenant: task.key.tenant) })
        else {
            throw Problem(.notFound, "the upload has expired or was deleted")
        }
        // The first chunk is read before the status is sent, so that an outage of the object store gives 503.
        let (first, rest) = try await Problem.offLoop { [files] in
            var reader = files.reader(of: file)
            let first = try await reader.next()
            return (first, reader)
        }
        var answer = Answer.stream(type: "application/octet-stream") { write in
            var reader = rest
            if let first { try await write(first) }
            while let chunk = try await reader.next() { try await write(chunk) }
        }
        answer.headers[.amasSHA256] = file.sha256
        return answer
    }
}
