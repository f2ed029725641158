import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry

/// A conversation token uploads within its limit. It downloads what tokens have uploaded, and the files of public turns.
extension PublicConversation {
    private static let chunkBytes = 1 << 20
    /// What a download holds at least, for its connection.
    private static let downloadOverheadBytes = 64 << 10

    private var files: FileAccess { routes.submission.fileAccess }

    var links: FileLinks { FileLinks(for: call, accounts: files.accounts, hasTLS: context.configuration.tls != nil) }

    var destination: FileDestination {
        var destination = FileDestination(
            .conversation(name, revision: revision), tenant: token.tenant, user: call.caller.name)
        destination.token = (token.id, token.uploadLimit)
        destination.customer = token.spec.ownedCustomer
        return destination
    }

    func uploadFile() async throws(Problem) -> Answer {
        try requireOwnPath()
        let place = try routes.events.sockets.openStream(for: call.caller)
        defer { withExtendedLifetime(place) {} }
        return try await files.receive(call, at: destination, after: authorizeUpload)
    }

    @Sendable private func authorizeUpload() async throws(Problem) {
        guard token.uploadLimit > 0 else {
            throw Problem(.forbidden, "this token cannot upload files; create it with file_megabytes")
        }
        try await authorize([.createTasks])
    }

    /// Stores an attachment of a chat request's newest message.
    func store(_ attachment: ChatAttachment, from request: ChatRequest) async throws(Problem) {
        let size: Int
        let read: @Sendable (Range<Int>) async throws -> [UInt8]
        switch attachment.source {
        case .stored: return
        case .memory(let bytes):
            size = bytes.count
            read = { Array(bytes[$0]) }
        case .filtered(let number):
            guard let offset = request.contents[number].offset, let scratch = request.scratch else {
                throw Problem(.tooLarge, "this token can upload \(token.uploadLimit >> 20) MiB in sum (file_megabytes)")
            }
            size = request.contents[number].size
            read = { try await scratch.read(offset + $0.lowerBound..<offset + $0.upperBound) }
        }
        try await authorizeUpload()
        let store = try files.store()
        let file = try await Problem.offLoop {
            var start = 0
            return try await store.write(
                name: attachment.name, claimedType: attachment.mediaType, to: destination, expectedBytes: size
            ) {
                let range = start..<min(size, start + Self.chunkBytes)
                start = range.upperBound
                return range.isEmpty ? nil : try await read(range)
            }
        }
        files.count(file.reference, as: "upload")
    }

    /// A file that the token may not read is reported like one that does not exist.
    func downloadFile() async throws(Problem) -> Answer {
        let file = try await file(call.parameters[0])
        if !file.isFromToken {
            guard let task = call.query["task_id"], try await fileIDs(of: turn(task)).contains(file.reference.id) else {
                throw Problem(.notFound, FileAccess.missing(file.reference.id))
            }
        }
        return try await send(file)
    }

    /// The route has checked the link's signature.
    func downloadLinkedFile() async throws(Problem) -> Answer {
        var answer = try await send(file(call.parameters[0]))
        answer.headers[.crossOriginResourcePolicy] = "cross-origin"
        answer.headers[.accessControlAllowOrigin] = "*"
        answer.headers[.referrerPolicy] = "no-referrer"
        return answer
    }

    private func file(_ id: String) async throws(Problem) -> Attachment {
        // Without this, a token could read the uploads in an archived conversation of another customer.
        if !token.spec.customer.isEmpty { _ = try await conversation() }
        guard files.isActive, let file = try await files.file(id, of: destination.owner, tenant: token.tenant) else {
            throw Problem(.notFound, FileAccess.missing(id))
        }
        return file
    }

    private func fileIDs(of turn: Turn) async throws(Problem) -> [String] {
        let inMessage = turn.record.files + FileReference.all(in: try await message(of: turn))
        return (inMessage + (try await reply(of: replyingTurn(for: turn)).files)).map(\.id)
    }

    /// A page loads many images at once, so the token's share of memory limits its downloads, not its connections.
    private func send(_ file: Attachment) async throws(Problem) -> Answer {
        let memory = ReaderMemory(for: call, in: context)
        guard memory.grow(to: 2 * min(Int(file.reference.size), Self.chunkBytes) + Self.downloadOverheadBytes) else {
            throw Problem(.overloaded, "this node is busy with large replies; try again")
        }
        var answer = try await files.send(file, holding: memory)
        answer.isForListener = true
        return answer
    }

    /// Puts links in place of the attachments that the filter has taken out. The client has shown that it has them.
    func restoringAttachments(in message: JSONValue, of request: ChatRequest) -> JSONValue {
        guard var members = message.objectValue, let parts = members["content"]?.arrayValue else { return message }
        members["content"] = .array(
            parts.map { part in
                guard let attachment = try? ChatAttachment(part), case .filtered = attachment.source,
                    let file = try? attachment.reference(among: request.contents, of: destination)
                else { return part }
                return AGUIEncoder.part(links.link(to: file), replacing: part)
            })
        return JSONValue(members: members)
    }
}

extension ConversationTokenRecord {
    /// The bytes that it may upload in sum.
    var uploadLimit: Int { Int(spec.limits.fileMegabytes) << 20 }
}
