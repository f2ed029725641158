import AWS
import Egress
import FoundationEssentials
import Synchronization
import Telemetry
import Threads

/// Sends requests to a bucket. It repeats them after transient faults, in another region, or with renewed credentials.
final class S3Client: Sendable {
    private static let retryDelays: [Duration] = [200, 400, 800, 1_600].map { (count: Int) in .milliseconds(count) }
    private static let longestRetryAfter = Duration.seconds(5)
    /// With one thread, an older read can never replace a newer one.
    private static let fileThread = BlockingThreads(name: "s3-credentials", threads: 1, waiting: 256)

    private let bucket: Mutex<S3Bucket>
    private let settings: ObjectStore.Settings
    private let egress: EgressClient
    private let observe: @Sendable (HTTPMethod, Bool) -> Void

    init(
        _ bucket: S3Bucket, settings: ObjectStore.Settings, egress: EgressClient,
        observe: @escaping @Sendable (HTTPMethod, Bool) -> Void
    ) {
        self.bucket = Mutex(bucket)
        self.settings = settings
        self.egress = egress
        self.observe = observe
    }

    /// Returns false if the file is unusable. The last credentials then stay: its writer may not have finished.
    func rereadCredentials() async -> Bool {
        guard let path = settings.credentialsFile else { return true }
        let isUsable: Bool? = await Self.fileThread.run { [self] () -> Bool? in
            guard let text = try? String(contentsOfFile: path, encoding: .utf8),
                let credentials = AWSCredentials(json: Secret(text))
            else { return false }
            bucket.withLock { $0.credentials = credentials }
            return true
        }
        return isUsable == true
    }

    /// - Parameter interpret: reads each response, whatever its status. A fault that it throws fails that attempt.
    func send<Value>(
        _ method: HTTPMethod, _ key: String, headers: [HTTPHeader] = [], body: [UInt8] = [],
        interpret: (EgressReply) async throws(ObjectStoreFault) -> Value
    ) async throws(ObjectStoreFault) -> Value {
        let lastStart = ContinuousClock.now + settings.retryWindow
        var delays = Self.retryDelays[...]
        while true {
            let target = bucket.withLock { $0 }
            do throws(ObjectStoreFault) {
                let reply = try await sendOnce(method, key, headers: headers, body: body, to: target)
                let value = try await interpret(reply)
                observe(method, true)
                return value
            } catch {
                if Task.isCancelled { throw error }
                observe(method, false)
                let mayRetry = await adapt(to: error, from: target)
                guard mayRetry, let backoff = delays.popFirst() else { throw error }
                let delay = Self.delay(after: error, backoff: backoff)
                guard ContinuousClock.now + delay < lastStart else { throw error }
                try? await Task.sleep(for: delay)
            }
        }
    }

    /// Corrects the region or the credentials, and returns whether another attempt may succeed.
    private func adapt(to fault: ObjectStoreFault, from target: S3Bucket) async -> Bool {
        guard case .response(let response) = fault else { return fault.isTransient }
        if let region = response.region { bucket.withLock { $0.reportedRegion = region } }
        if response.mayRejectCredentials { _ = await rereadCredentials() }
        let credentials = bucket.withLock { $0.credentials }
        return fault.isTransient || credentials != target.credentials
    }

    private static func delay(after fault: ObjectStoreFault, backoff: Duration) -> Duration {
        let jittered = backoff * Double.random(in: 0.5...1)
        guard case .response(let response) = fault, let requested = response.retryAfter else { return jittered }
        return max(jittered, min(requested, longestRetryAfter))
    }

    private func sendOnce(
        _ method: HTTPMethod, _ key: String, headers: [HTTPHeader], body: [UInt8], to target: S3Bucket
    ) async throws(ObjectStoreFault) -> EgressReply {
        do throws(EgressError) {
            var request = try target.request(method, key: key, headers: headers, body: body, at: WallTime.system())
            let timeout = settings.timeout
            request.deadlines = EgressDeadlines(connect: timeout, firstByte: timeout, idle: timeout, total: timeout)
            return try await egress.collect(request)
        } catch {
            throw .transport(error)
        }
    }
}
