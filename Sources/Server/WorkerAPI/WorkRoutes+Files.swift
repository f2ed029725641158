import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Storage
import SwiftProtobuf
import Workers

/// A lease reads and creates the files of its task's owner, and no others.
extension WorkRoutes {
    private static let leaseHeader = HTTPField.Name.known("X-Amas-Lease")

    var fileAccess: FileAccess { children.files }

    var createFileRoute: Route {
        Route(
            method: .post, path: "/api/v1/work/create_file", access: .needs(.workQueues),
            traits: RouteTraits(rateLimit: .exempt, log: .failures), operation: "create_work_file",
            summary: "Store the request body as a file of the leased step's task or conversation. Safe to repeat.",
            query: FileAccess.uploadQuery, headers: [Self.leaseHeader.rawName], body: .stream(mayBeEmpty: true),
            responses: [
                .init(201, "The file's reference.", schema: "File"),
                .init(409, "The lease has ended: stop working on the step.", schema: "Problem"),
            ], handler: createFile)
    }

    private func createFile(_ call: Call) async throws(Problem) -> Answer {
        guard let text = call.header(Self.leaseHeader) else {
            throw .badRequest(Self.leaseHeader.rawName, "is required")
        }
        let job = try await readingLease(text, call).job
        let key = job.task.key
        let user = try await recordedStep(of: job)?.task.spec.createdBy ?? job.task.spec.createdBy
        var destination = FileDestination(try await fileAccess.owner(of: key), tenant: key.tenant, user: user)
        destination.isPack = call.query["media_type"] == FileReference.packType
        if destination.isPack, call.query["name"] != FileReference.packName(ofTask: key.id) {
            throw .badRequest("name", "must be \(FileReference.packName(ofTask: key.id)) for a directory's pack")
        }
        return try await fileAccess.receive(call, at: destination)
    }

    /// `POST /api/v1/work/file`
    func readFile(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["lease", "file_id"])
        let text = fields.requiredText("lease", Self.leaseBytes)
        let id = fields.requiredText("file_id", 1...Limits.version1.identifierBytes)
        try fields.check()
        let key = try await readingLease(text, call).key
        guard let file = try await fileAccess.file(id, of: fileAccess.owner(of: key), tenant: key.tenant) else {
            throw Problem(.notFound, FileAccess.missing(id))
        }
        return try await fileAccess.send(file)
    }

    /// Copies the files in the results of a job's dependencies, with the rights of the job's user.
    func copyInputFiles(of document: JobDocument, _ job: JobView) async throws(Problem) {
        let inputs = document.filesOfDependencies
        guard fileAccess.isActive, !inputs.isEmpty, let request = fileAccess.request(by: job.task.grant) else { return }
        let key = job.task.key
        let destination = FileDestination(
            try await fileAccess.owner(of: key), tenant: key.tenant, user: job.task.spec.createdBy)
        for (task, files) in inputs { try await fileAccess.copy(files, of: task, to: destination, for: request) }
    }

    /// Copies the files that a scorer compares, with the rights of the backtest's user.
    func copyFiles(in pair: JSONValue, of task: TaskKey, toScorer id: String, _ backtest: BacktestSpec)
        async throws(Problem)
    {
        guard fileAccess.isActive, let request = fileAccess.request(by: backtest.grant) else { return }
        let destination = FileDestination(.task(id), tenant: task.tenant, user: backtest.grant.user)
        try await fileAccess.copy(FileReference.all(in: pair), of: task, to: destination, for: request)
    }
}
