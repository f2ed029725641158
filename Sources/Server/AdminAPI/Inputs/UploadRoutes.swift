package import APICore
import APISupport
import Access
import Automation
import ClusterState
import HTTPTypes
import Inputs
import JSON
import Orchestration
import RaftServer
package import Storage
import SwiftProtobuf
import Telemetry
import TextEncoding

/// Files that tasks name as `upload:ID`. Only their owner sees them.
package struct UploadRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    private let files: FileStore?
    private let storedBytes: Counter

    package init(_ context: APIContext, files: FileStore?) {
        self.context = context
        self.files = files
        storedBytes = context.registry.counter(
            "amas_upload_bytes_total", help: "Bytes of the uploads that this node has stored.", unit: .bytes)
    }

    package var schemas: [NamedSchema] { Schemas.uploads }

    package var routes: [Route] {
        let (access, one) = (Route.Access.needs(.createTasks), "/api/v1/uploads/{upload_id}")
        var name = QueryParameter(
            "name", "The file name. Its extension tells archives and data formats apart.",
            Schemas.text(matching: "^[^/\\x00-\\x1f\\x7f]{1,255}$", example: "sales.csv"))
        name.isRequired = true
        return [
            Route(
                method: .post, path: "/api/v1/uploads", access: access, operation: "create_upload",
                summary: "Store the request body as a file that tasks can name as upload:ID.",
                query: [name, .customerOfFile, .teamOfCustomer],
                body: .stream(mayBeEmpty: false), responses: [.init(201, "The upload.", schema: "Upload")],
                handler: create),
            Route(
                method: .get, path: "/api/v1/uploads", access: access, operation: "list_uploads",
                summary: "List your uploads, newest first.", query: PageRequest.parameters,
                responses: [.init(200, "A page of uploads.", schema: "UploadList")], handler: list),
            Route(
                method: .get, path: one, access: access, operation: "read_upload",
                summary: "Describe one of your uploads.",
                responses: [.init(200, "The upload.", schema: "Upload")], handler: read),
            Route(
                method: .delete, path: one, access: access, operation: "delete_upload",
                summary: "Delete one of your uploads.",
                responses: [.init(204, "Deleted."), .init(409, "An unfinished task needs it.", schema: "Problem")],
                handler: delete),
        ]
    }

    private func create(_ call: Call) async throws(Problem) -> Answer {
        guard let name = call.query["name"], name.isFileName else {
            throw .badRequest("name", "must be a file name of 1 to 255 bytes without a directory, such as sales.csv")
        }
        let body = try call.fileBody()
        let (files, caller) = (try cluster.state.require(files), call.caller)
        let customer = try await customerOfFile(call)
        let length = call.header(.contentLength).flatMap { Int($0) } ?? 0
        let file = try await Problem.offLoop {
            try await body.read { next in
                var isEmpty = true
                return try await files.write(
                    .upload, name: name, tenant: caller.tenant, owner: caller.name, customer: customer,
                    expectedBytes: length
                ) {
                    let piece = try await next()
                    if piece == nil, isEmpty { throw Problem.invalid("body", "is empty") }
                    if piece?.isEmpty == false { isEmpty = false }
                    return piece
                }
            }
        }
        storedBytes.increment(by: file.bytes)
        note(file, call)
        var answer = Answer.json(status: 201, file.write)
        answer.headers[.location] = "/api/v1/uploads/\(file.id)"
        return answer
    }

    private func list(_ call: Call) async throws(Problem) -> Answer {
        let (files, request) = (try cluster.state.require(files), try PageRequest(call, limits))
        let all = try await Problem.offLoop {
            try await files.uploads(tenant: call.caller.tenant, owner: call.caller.name)
        }
        let usage = try await Problem.offLoop {
            try await files.usage(tenant: call.caller.tenant, owner: call.caller.name)
        }
        let page = request.page(of: all, id: \.id)
        var answer = Answer.json { json in
            json.name("uploads")
            json.array(of: page.elements) { $0.object($1.write) }
            json.field("used_bytes", usage.bytes)
            json.field("quota_bytes", files.limits.quotaBytes)
            json.field("max_upload_bytes", files.limits.uploadBytes)
            page.writeEnd(to: &json)
        }
        answer.link(next: page.next, of: call)
        return answer
    }

    private func read(_ call: Call) async throws(Problem) -> Answer { .json(try await upload(call).write) }

    private func delete(_ call: Call) async throws(Problem) -> Answer {
        let (file, files) = (try await upload(call), try cluster.state.require(files))
        try await Problem.offLoop { [cluster] in
            guard try await !cluster.newest().uploadsInUse.contains(file.id) else {
                throw Problem(.wrongState, "an unfinished task needs this upload; wait for it, or cancel it")
            }
            guard !cluster.state.uploadsOfAutomation.contains(file.id) else {
                throw Problem(.wrongState, "a schedule or rule names this upload; change or delete it first")
            }
            try await files.discard(file.id)
        }
        note(file, call)
        return Answer(status: 204)
    }

    private func upload(_ call: Call) async throws(Problem) -> StoredFile {
        guard cluster.state.machineVersion >= ClusterState.inputsSince,
            let file = try await files?.upload(call.parameters[0], of: call.caller)
        else { throw Problem(.notFound, "upload not found") }
        return file
    }

    private func note(_ file: StoredFile, _ call: Call) {
        var act = call.act("upload/\(file.id)")
        act.resultCode = .done
        trail.note(act, tenant: call.tenant)
    }
}

extension StoredFile {
    fileprivate func write(to json: inout JSONWriter) {
        json.field("upload_id", id)
        json.field("name", name)
        json.field("bytes", bytes)
        json.field("sha256", sha256)
        json.field("created_at", WallTime(microsecondsSince1970: createdAt).rfc3339)
        json.field("expires_at", WallTime(microsecondsSince1970: expiresAt).rfc3339)
    }
}
