import ArgumentParser
import Egress
import Glibc
import JSON
import Node

/// The files that go with a task or a message.
struct AttachmentOptions: ParsableArguments {
    /// The cluster's limit for one task or message.
    private static let mostFiles = 100

    @Option(help: ArgumentHelp("A file for the agent, which finds it in ctx.files. Repeatable.", valueName: "path"))
    var attach: [String] = []

    var isEmpty: Bool { attach.isEmpty }

    func validate() throws {
        guard attach.count <= Self.mostFiles else {
            throw ValidationError("--attach is given \(attach.count) times; the limit is \(Self.mostFiles)")
        }
        for path in attach {
            var status = stat()
            guard stat(path, &status) == 0, access(path, R_OK) == 0 else {
                let reason = String(cString: strerror(errno))
                throw ValidationError("cannot attach \(path): \(reason)")
            }
            guard status.st_mode & S_IFMT != S_IFDIR else {
                throw ValidationError("cannot attach \(path): it is a directory; attach its files, or an archive of it")
            }
            guard status.st_mode & S_IFMT == S_IFREG else {
                throw ValidationError("cannot attach \(path): it is not a regular file; save its content to one")
            }
        }
    }

    /// - Parameter route: the path of an upload route, given the query parameters that describe the file.
    /// - Returns: the member `files` of a task or a message; nil without attachments.
    func upload(
        to client: ClusterClient, for customer: CustomerLabel?,
        route: ([String]) -> String = { "/api/v1/files?\($0.joined(separator: "&"))" }
    ) async throws(CommandFailure) -> JSONValue? {
        guard !attach.isEmpty else { return nil }
        var references: [JSONValue] = []
        for path in attach {
            let name = path.split(separator: "/").last.map(String.init) ?? path
            do throws(CommandFailure) {
                let query = ["name=\(name.percentEncoded)"] + (customer?.query ?? [])
                let stored = try await client.send(path, as: name, to: route(query))
                references.append(stored.response)
            } catch {
                throw CommandFailure(code: error.code, message: "cannot attach \(path): \(error.message)")
            }
        }
        return .array(references)
    }

    /// The cluster may have to copy the files, for which a load balancer allows time only with this header.
    var headers: [HTTPHeader] { attach.isEmpty ? [] : [HTTPHeader("prefer", "wait=0")] }
}
