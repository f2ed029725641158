import Digests
public import Egress
import Synchronization
import TextEncoding

/// Verified reads and writes in an S3-compatible store, for objects that fit in memory.
public final class ObjectStore: Sendable {
    public struct Settings: Sendable {
        /// The start of the keys of new objects. It is empty or ends with a slash.
        public var prefix = ""
        /// False if new files go to PostgreSQL, while existing objects are still read and deleted.
        public var writes = true
        /// The time limit of one attempt.
        public var timeout = Duration.seconds(20)
        /// No further attempt of a request starts after this time.
        public var retryWindow = Duration.seconds(50)
        /// Nil for a static key.
        public var credentialsFile: String?

        public init() {}
    }

    private enum Content {
        case intact([UInt8])
        case different
        case missing
    }

    public let settings: Settings
    private let client: S3Client
    /// Each process has its own, so that no node deletes what another is about to read.
    private let probeKey: String
    private let lastFailure = Mutex<StorageError?>(nil)

    /// - Parameter observe: is called for each request, including repeated ones.
    public init(
        _ bucket: S3Bucket, settings: Settings, client: EgressClient,
        observe: @escaping @Sendable (_ method: HTTPMethod, _ hasSucceeded: Bool) -> Void = { _, _ in }
    ) {
        self.settings = settings
        self.client = S3Client(bucket, settings: settings, egress: client, observe: observe)
        probeKey = "\(settings.prefix)probe-\(FileStore.randomName())"
    }

    /// Returns false if the credentials file is unusable. The last credentials then stay in use.
    public func rereadCredentials() async -> Bool { await client.rereadCredentials() }

    // MARK: Health

    /// The last failure since `checkAllOperations` succeeded.
    public var failure: StorageError? { lastFailure.withLock { $0 } }

    /// Checks the connection, the credentials and the bucket without changing anything.
    public func checkReading() async throws(StorageError) {
        do throws(ObjectStoreFault) {
            try await checkAbsentKey()
        } catch {
            throw record(error, of: .get)
        }
    }

    /// A proxy's maintenance page has the status 200 for every key, even for one that was never written.
    private func checkAbsentKey() async throws(ObjectStoreFault) {
        try await client.send(.get, settings.prefix + "absent") { reply throws(ObjectStoreFault) -> Void in
            guard let error = S3ErrorResponse(reply) else { throw .notFromStore }
            guard error.isMissingObject else { throw .response(error) }
        }
    }

    /// Also writes a small object, reads it back and deletes it.
    public func checkAllOperations() async throws(StorageError) {
        try await checkReading()
        if settings.writes {
            let bytes = Array(FileStore.randomName().utf8)
            try await put(bytes, as: probeKey)
            let stored = try await get(probeKey, sha256: S3Bucket.digest(of: bytes))
            guard stored != nil else { throw record(.notStored, of: .put) }
        }
        if let fault = await delete(probeKey) { throw record(fault, of: .delete) }
        lastFailure.withLock { $0 = nil }
    }

    private func record(_ fault: ObjectStoreFault, of method: HTTPMethod) -> StorageError {
        let failure = StorageError.unavailable(reason: "object store \(method.rawValue) failed: \(fault)")
        // A caller that has left says nothing about the store's health.
        if !Task.isCancelled { lastFailure.withLock { $0 = failure } }
        return failure
    }

    // MARK: Objects

    /// Returns once the store has shown that it has these bytes.
    func put(_ bytes: [UInt8], as key: String) async throws(StorageError) {
        let md5 = Digest.md5(bytes)
        let headers = md5.map { [HTTPHeader("Content-MD5", KeyedHash.base64($0))] } ?? []
        do throws(ObjectStoreFault) {
            try await client.send(.put, key, headers: headers, body: bytes) { reply throws(ObjectStoreFault) -> Void in
                if let error = S3ErrorResponse(reply) { throw .response(error) }
                let tag: String? = reply.head.headers["ETag"]?.lowercased().filter { $0 != "\"" }
                if let md5, tag == Hexadecimal.text(md5) { return }
                // With encryption by KMS, and in some stores, the ETag is not the MD5 digest.
                guard case .intact = try await read(key, sha256: S3Bucket.digest(of: bytes)) else { throw .notStored }
            }
        } catch {
            throw record(error, of: .put)
        }
    }

    /// Returns nil only if the store reports that it has no such object, or returns other bytes twice while it works.
    func get(_ key: String, sha256: String) async throws(StorageError) -> [UInt8]? {
        do throws(ObjectStoreFault) {
            var content = try await read(key, sha256: sha256)
            // A damaged file fails its task for good, and the damage may have happened in transit.
            if case .different = content {
                try await checkAbsentKey()
                content = try await read(key, sha256: sha256)
            }
            guard case .intact(let bytes) = content else { return nil }
            return bytes
        } catch {
            throw record(error, of: .get)
        }
    }

    /// Returns why the object is still there. That does not affect the store's health: one object may be protected.
    func delete(_ key: String) async -> ObjectStoreFault? {
        do throws(ObjectStoreFault) {
            try await client.send(.delete, key) { reply throws(ObjectStoreFault) -> Void in
                if let error = S3ErrorResponse(reply), !error.isMissingObject { throw .response(error) }
                // S3 sends 204. A proxy's page must not count as a deletion.
                if reply.status == 200, !reply.body.isEmpty { throw .notFromStore }
            }
            return nil
        } catch {
            return error
        }
    }

    private func read(_ key: String, sha256: String) async throws(ObjectStoreFault) -> Content {
        try await client.send(.get, key) { reply throws(ObjectStoreFault) -> Content in
            // The digest comes first, because a user's file may look like an error.
            if reply.status == 200, S3Bucket.digest(of: reply.body) == sha256 { return .intact(reply.body) }
            guard let error = S3ErrorResponse(reply) else { return .different }
            guard error.isMissingObject else { throw .response(error) }
            return .missing
        }
    }
}
