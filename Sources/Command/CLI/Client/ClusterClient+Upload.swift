import AnalysisKit
import Egress
import FoundationEssentials
import JSON
import Node
import Synchronization

extension ClusterClient {
    /// Uploads a file as it is, or a directory as an archive, and shows progress on a terminal.
    /// - Returns: the upload.
    func upload(_ path: String, for customer: CustomerLabel?) async throws(CommandFailure) -> JSONValue {
        let real = try LocalPath.resolve(path)
        let name = real.split(separator: "/").last.map(String.init) ?? "root"
        guard LocalPath.directory(of: real) == real else { return try await send(real, as: name, for: customer) }
        let scratch = FileManager.default.temporaryDirectory.appending(path: "amas-upload-\(UUID().uuidString)").path
        try CommandFailure.reporting { try DurableFile.makeDirectory(scratch) }
        defer { try? FileManager.default.removeItem(atPath: scratch) }
        let files = try LocalFiles(in: real, scratch: "\(scratch)/git")
        if !files.ignored.isEmpty {
            let more = files.ignored.count > 5 ? " and \(files.ignored.count - 5) more" : ""
            Terminal.error(
                "note: not uploaded, because of .gitignore: \(files.ignored.prefix(5).joined(separator: ", "))\(more)")
        }
        guard !files.paths.isEmpty else {
            throw CommandFailure(code: .usage, message: "\(path) has no files to upload")
        }
        try files.pack(as: name, into: "\(scratch)/archive") { done in
            if done % 200 == 0 { Terminal.progress("packing \(name): \(done) of \(files.paths.count) files") }
        }
        return try await send(
            "\(scratch)/archive", as: "\(name).tar.gz", for: customer,
            holding: Grouped.many(files.paths.count, "file"))
    }

    /// The `target` of a task that reads the uploaded path.
    func uploadTarget(_ path: String, for customer: CustomerLabel?) async throws(CommandFailure) -> String {
        "upload:\(TaskPrinting.plain(try await upload(path, for: customer)["upload_id"]))"
    }

    private func send(
        _ path: String, as name: String, for customer: CustomerLabel?, holding content: String? = nil
    ) async throws(CommandFailure) -> JSONValue {
        let query = ["name=\(name.percentEncoded)"] + (customer?.query ?? [])
        let upload = try await send(path, as: name, to: "/api/v1/uploads?\(query.joined(separator: "&"))")
        let details = [content, Terminal.size(upload.bytes)].compactMap(\.self).joined(separator: ", ")
        Terminal.error("uploaded \(name) (\(details)) as upload:\(TaskPrinting.plain(upload.response["upload_id"]))")
        return upload.response
    }

    /// Streams a file as the body of a POST, and shows progress on a terminal.
    func send(
        _ path: String, as name: String, to route: String
    ) async throws(CommandFailure) -> (response: JSONValue, bytes: Int) {
        let shown = Mutex(-1)
        let body = FileBody(path: path) { sent, total in
            let percent = sent * 100 / total
            let isNew = shown.withLock { shown in
                defer { shown = percent }
                return shown != percent
            }
            if isNew { Terminal.progress("uploading \(name): \(percent) % of \(Terminal.size(total))") }
        }
        guard let body else { throw CommandFailure(code: .usage, message: "\(path) is not a readable file") }
        defer { Terminal.progress("") }
        let response = try await request(.post, route, file: body).body
        return (response, body.bytes)
    }
}
