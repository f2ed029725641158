import APICore
import APISupport
import ClusterState
import FoundationEssentials
import Storage

/// Takes the attachments out of a large chat request. A client sends those of all its messages each time, and only
/// the last message can be new. So only that message's bytes are kept, in a temporary file.
actor AttachmentFilter: BodyFilter {
    /// An attachment of the request.
    struct Content: Sendable {
        fileprivate(set) var start: [UInt8] = []
        fileprivate(set) var size = 0
        fileprivate var digest = StreamDigest()
        fileprivate(set) var isValid = true
        /// Its place in the temporary file. Nil if it is of an earlier message, or above the token's limit.
        fileprivate(set) var offset: Int?

        var sha256: String { digest.text }

        fileprivate mutating func add(_ bytes: [UInt8]) {
            start += bytes.prefix(FileReference.signatureBytes - start.count)
            size += bytes.count
            digest.update(bytes)
        }
    }

    /// What a history may have beyond the token's limit, because earlier tokens have uploaded it.
    private static let historyBytes = 256 << 20
    private static let mostAttachments = 1_000
    private static let batchBytes = 256 << 10

    private let directory: String
    private let limit: Int
    /// The request counts among the token's connections while it arrives.
    private var place: SocketGate.Place?
    private var scanner = AttachmentScanner()
    private var contents: [Content] = []
    private var message = 0
    private var received = 0
    private var base64: [UInt8] = []
    private var scratch: ScratchFile?
    private var scratchBytes = 0

    /// - Parameter limit: the bytes that the token may upload.
    init(directory: String, limit: Int, place: SocketGate.Place) {
        self.directory = directory
        self.limit = limit
        self.place = place
    }

    func filter(_ piece: [UInt8]) async throws(Problem) -> [UInt8] {
        received += piece.count
        guard received <= Self.historyBytes + 2 * limit, contents.count <= Self.mostAttachments else {
            throw Problem(.tooLarge, "the history has too many attachments; send only the newest message")
        }
        let (json, events) = scanner.scan(piece)
        for event in events {
            switch event {
            case .began(let position): begin(inMessage: position)
            case .base64(let digits):
                base64 += digits
                if base64.count >= Self.batchBytes { try await decode(base64.count / 4 * 4) }
            case .ended: try await decode(base64.count)
            }
        }
        return json
    }

    /// Returns the attachments by their numbers, and the file that has those of the last message.
    func finish() -> (contents: [Content], scratch: ScratchFile?) {
        place = nil
        return (contents, scratch)
    }

    private func begin(inMessage position: Int) {
        if position != message {
            for index in contents.indices { contents[index].offset = nil }
            message = position
            scratchBytes = 0
        }
        contents.append(Content(offset: scratchBytes))
    }

    private func decode(_ count: Int) async throws(Problem) {
        let last = contents.count - 1
        let decoded = [UInt8](base64: Array(base64.prefix(count)))
        base64.removeFirst(count)
        guard let bytes = decoded else {
            contents[last].isValid = false
            return
        }
        contents[last].add(bytes)
        if scratchBytes + bytes.count > limit { contents[last].offset = nil }
        guard contents[last].offset != nil else { return }
        do throws(FileStoreError) {
            if scratch == nil { scratch = try await ScratchFile(in: directory) }
            try await scratch?.write(bytes, at: scratchBytes)
        } catch {
            throw Problem(error)
        }
        scratchBytes += bytes.count
    }
}

extension AttachmentFilter.Content {
    /// Describes an attachment that is small enough to be in memory.
    init(_ bytes: [UInt8]) {
        self.init(offset: nil)
        add(bytes)
    }
}

extension [UInt8] {
    /// The padding may be missing.
    init?(base64 digits: [UInt8]) {
        let padding = [UInt8](repeating: UInt8(ascii: "="), count: (4 - digits.count % 4) % 4)
        guard let data = Data(base64Encoded: Data(digits + padding)) else { return nil }
        self.init(data)
    }
}
