package import APICore
import Access
package import ClusterState
import Egress
package import HTTPTypes
package import JSON
package import Storage
import SwiftProtobuf
import Telemetry
import TextEncoding

/// Moves the bytes of files between requests and the store, one chunk at a time.
extension FileAccess {
    package static let digestHeader = "X-Amas-Sha256"
    package static let uploadQuery: [QueryParameter] = {
        var name = QueryParameter(
            "name", "The file's name. Directories and control characters are removed.", Schemas.string)
        name.isRequired = true
        let type = QueryParameter(
            "media_type", "Default: the Content-Type. Images and PDFs are recognised by their content.", Schemas.string)
        return [name, type]
    }()

    /// A browser reports a reset, and not the response, if a connection closes while it still sends.
    private static let discardedBytes = 128 << 20

    /// Stores the request's body, and responds with its reference.
    /// - Parameter check: may refuse the upload.
    package func receive(
        _ call: Call, at destination: FileDestination, after check: @escaping @Sendable () async throws -> Void = {}
    ) async throws(Problem) -> Answer {
        guard let name = call.query["name"] else { throw .badRequest("name", "is required, such as photo.jpg") }
        let body = try call.fileBody()
        let type = call.query["media_type"] ?? call.header(.contentType) ?? ""
        let length = call.header(.contentLength).flatMap { Int($0) } ?? 0
        let store = try store()
        let reference = try await Problem.offLoop {
            try await body.read { next in
                var unread = length
                do {
                    try await check()
                    return try await store.write(name: name, claimedType: type, to: destination, expectedBytes: length)
                    {
                        let piece = try await next()
                        unread -= piece?.count ?? 0
                        return piece
                    }
                } catch {
                    while (1...Self.discardedBytes).contains(unread), let piece = try? await next() {
                        unread -= piece.count
                    }
                    throw error
                }
            }
        }.reference
        count(reference, as: reference.isPack ? "snapshot" : "upload")
        var answer = Answer.json(reference.json.written(), status: 201)
        answer.headers[.location] = "/api/v1/files/\(reference.id)"
        return answer
    }

    /// Only a raster image has its own type, so that no file runs script in the origin that serves it.
    /// - Parameter memory: is held until the reader has the file.
    package func send(_ file: Attachment, holding memory: ReaderMemory? = nil) async throws(Problem) -> Answer {
        let reference = file.reference
        let store = try store()
        // The first chunk is read before the status is sent, so that an outage of the store gives 503.
        let (first, rest) = try await Problem.offLoop {
            var reader = store.reader(of: file)
            let first = try await reader.next()
            return (first, reader)
        }
        let isInline = FileReference.rasterTypes.contains(reference.mediaType)
        var answer = Answer.stream(type: isInline ? reference.mediaType : FileReference.genericType) { write in
            defer { withExtendedLifetime(memory) {} }
            var reader = rest
            if let first { try await write(first) }
            while let chunk = try await reader.next() { try await write(chunk) }
        }
        answer.headers[.contentLength] = String(reference.size)
        answer.headers[.contentDisposition] =
            "\(isInline ? "inline" : "attachment"); filename*=UTF-8''\(PercentEncoding.encode(reference.name))"
        answer.headers[.contentSecurityPolicy] = "default-src 'none'; frame-ancestors 'none'; sandbox"
        answer.headers[.cacheControl] = "no-store"
        answer.headers[.amasSHA256] = reference.sha256
        count(reference, as: reference.isPack ? "restore" : "download")
        return answer
    }

    package func count(_ file: FileReference, as operation: String) {
        transferredBytes.with(operation).increment(by: Int(file.size))
    }
}

extension Call {
    /// The body of a route that takes a file.
    package func fileBody() throws(Problem) -> StreamedBody {
        guard header(.contentType)?.lowercased().hasPrefix("multipart/") != true,
            (header(.contentEncoding) ?? "identity").trimmed.lowercased() == "identity", let stream
        else {
            throw Problem(.unsupportedMediaType, "send the file itself as the body, as curl --data-binary @FILE does")
        }
        return stream
    }
}

extension HTTPField.Name {
    package static let amasSHA256 = known("X-Amas-Sha256")
}

extension Schemas {
    package static let fileID = text(matching: "^file_[0-9a-f]{32}$", example: "file_5f0c1d7e9a3b4c6d8e2f0a1b3c5d7e9f")
    package static let file = record([
        "type": word([FileReference.typeName]), "id": fileID, "name": string, "media_type": string, "size": integer,
        "sha256": string,
    ])
    package static let files = list(of: reference("File"))
}
