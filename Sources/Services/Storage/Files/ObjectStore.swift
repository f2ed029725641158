public import Egress
import Synchronization
import Telemetry

/// A client of an S3-compatible store, for objects that fit in memory.
public final class ObjectStore: Sendable {
    public struct Settings: Sendable {
        /// The start of the keys of new objects. It is empty or ends with a slash.
        public var prefix = ""
        /// False if new files go to PostgreSQL, while existing objects are still read and deleted.
        public var writes = true
        public var timeout = Duration.seconds(20)

        public init() {}
    }

    private static let retryDelays: [Duration] = [.milliseconds(100), .milliseconds(500)]

    public let settings: Settings
    private let bucket: S3Bucket
    private let client: EgressClient
    private let observe: @Sendable (HTTPMethod, Bool) -> Void
    private let lastFailure = Mutex<StorageError?>(nil)

    /// - Parameter observe: is called for each request, including repeated ones.
    public init(
        _ bucket: S3Bucket, settings: Settings, client: EgressClient,
        observe: @escaping @Sendable (_ method: HTTPMethod, _ hasSucceeded: Bool) -> Void = { _, _ in }
    ) {
        self.bucket = bucket
        self.settings = settings
        self.client = client
        self.observe = observe
    }

    /// The last failure since `checkAllOperations` succeeded.
    public var failure: StorageError? { lastFailure.withLock { $0 } }

    private var probeKey: String { settings.prefix + "probe" }

    /// Checks the connection, the credentials and the bucket without changing anything.
    public func checkReading() async throws(StorageError) { _ = try await get(settings.prefix + "absent") }

    /// Also writes and deletes a small object.
    public func checkAllOperations() async throws(StorageError) {
        try await checkReading()
        if settings.writes { try await put(Array("probe".utf8), as: probeKey) }
        try await delete(probeKey)
        lastFailure.withLock { $0 = nil }
    }

    func put(_ bytes: [UInt8], as key: String) async throws(StorageError) { _ = try await send(.put, key, body: bytes) }

    /// Returns nil only if the store reports that the bucket has no such object.
    func get(_ key: String) async throws(StorageError) -> [UInt8]? { try await send(.get, key) }

    func delete(_ key: String) async throws(StorageError) { _ = try await send(.delete, key) }

    private func send(_ method: HTTPMethod, _ key: String, body: [UInt8] = []) async throws(StorageError) -> [UInt8]? {
        var delays = Self.retryDelays[...]
        while true {
            do throws(ObjectStoreFault) {
                let content = try await sendOnce(method, key, body: body)
                observe(method, true)
                return content
            } catch {
                let failure = StorageError.unavailable(reason: "object store \(method.rawValue) failed: \(error)")
                // A caller that has left says nothing about the store's health.
                if Task.isCancelled { throw failure }
                observe(method, false)
                guard error.asksForRetry, let delay = delays.popFirst() else {
                    lastFailure.withLock { $0 = failure }
                    throw failure
                }
                try? await Task.sleep(for: delay)
            }
        }
    }

    private func sendOnce(_ method: HTTPMethod, _ key: String, body: [UInt8]) async throws(ObjectStoreFault) -> [UInt8]?
    {
        let reply: EgressReply
        do throws(EgressError) {
            var request = try bucket.request(method, key: key, body: body, at: WallTime.system())
            let timeout = settings.timeout
            request.deadlines = EgressDeadlines(connect: timeout, firstByte: timeout, idle: timeout, total: timeout)
            reply = try await client.collect(request)
        } catch {
            throw .transport(error)
        }
        if (200..<300).contains(reply.status) { return reply.body }
        let fault = ObjectStoreFault(reply)
        guard fault == ObjectStoreFault.missingObject, method != .put else { throw fault }
        return nil
    }
}
