package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Storage

/// Uploads a file for a new task, and downloads the files of tasks and conversations.
package struct FileRoutes: RouteGroup, RequestHandler {
    private let files: FileAccess

    package init(_ files: FileAccess) {
        self.files = files
    }

    package var context: APIContext { files.context }
    package var schemas: [NamedSchema] { [("File", Schemas.file)] }
    package var parameters: [ParameterDescription] { [.init("file_id", "The id of a reference.", Schemas.fileID)] }
    package var exposedHeaders: [String] { ["Content-Disposition", FileAccess.digestHeader] }

    package var routes: [Route] {
        let task = QueryParameter(
            "task_id", "A task that has the file. A conversation token needs it for the files of a reply.",
            Schemas.string)
        return [
            Route(
                method: .post, path: "/api/v1/files", access: .needs(.createTasks), operation: "create_file",
                summary: "Store the request body as a file, which moves to the first task that names it.",
                query: FileAccess.uploadQuery + [.customerOfFile, .teamOfCustomer], body: .stream(mayBeEmpty: true),
                responses: [.init(201, "The file's reference.", schema: "File")], handler: create),
            Route(
                method: .get, path: "/api/v1/files/{file_id}", access: .needs(.readTasks), operation: "read_file",
                summary: "Download a file of a task or conversation that you may read.", query: [task],
                responses: [
                    .init(200, "The bytes of the file."),
                    .init(410, "The file store has lost a part of the file.", schema: "Problem"),
                ], handler: download),
        ]
    }

    private func create(_ call: Call) async throws(Problem) -> Answer {
        let user = call.caller.name
        var destination = FileDestination(.user(user), tenant: call.tenant, user: user)
        destination.customer = try await customerOfFile(call)
        return try await files.receive(call, at: destination)
    }

    private func download(_ call: Call) async throws(Problem) -> Answer {
        let id = call.parameters[0]
        // This node must know of a deletion that another has acknowledged.
        _ = try await newest()
        guard files.isActive, let file = try await files.file(id, readableBy: call, task: call.query["task_id"] ?? "")
        else { throw Problem(.notFound, FileAccess.missing(id)) }
        return try await files.send(file)
    }
}
