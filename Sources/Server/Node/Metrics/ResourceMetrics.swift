import APISupport
import Glibc
import Synchronization
import Telemetry
import Threads

/// What a node can run out of: room on its disk, its certificates' time, the processors, the services that it uses.
enum ResourceMetrics {
    private struct Files {
        var volume: (available: Double, size: Double)?
        var certificateEnd: Double?
    }

    private static let fileIntervalSeconds: UInt32 = 10
    private static let lagInterval = Duration.milliseconds(500)

    /// For as long as the process lives.
    static func register(
        _ configuration: NodeConfiguration, components: @escaping @Sendable () -> [ComponentHealth],
        in registry: MetricsRegistry
    ) {
        watchFiles(configuration, in: registry)
        watchLag(in: registry)
        registry.gauges(
            "amas_health_check", help: "1 while a component of /api/v1/health is ok.", labels: ["name"],
            sampledBy: { components().map { MetricSample([$0.name], $0.status == .ok ? 1 : 0) } })
    }

    /// On a thread of their own: a scrape must be answered when the disk does not.
    private static func watchFiles(_ configuration: NodeConfiguration, in registry: MetricsRegistry) {
        let files = Mutex(Files())
        _ = DedicatedThread.start("file-metrics") {
            while true {
                let read = readFiles(configuration)
                files.withLock { $0 = read }
                sleep(fileIntervalSeconds)
            }
        }
        registry.gauge(
            "amas_volume_available_bytes", help: "Free space on the data directory's volume.", unit: .bytes,
            sampledBy: { files.withLock { $0.volume?.available } })
        registry.gauge(
            "amas_volume_size_bytes", help: "Size of the data directory's volume.", unit: .bytes,
            sampledBy: { files.withLock { $0.volume?.size } })
        registry.gauge(
            "amas_peer_certificate_expiry_timestamp_seconds",
            help: "Expiry time of the certificate in cluster.certificate.", unit: .seconds,
            sampledBy: { files.withLock { $0.certificateEnd } })
    }

    private static func readFiles(_ configuration: NodeConfiguration) -> Files {
        var (files, volume) = (Files(), statvfs())
        if statvfs(configuration.dataFolder, &volume) == 0 {
            let block = Double(volume.f_frsize)
            files.volume = (Double(volume.f_bavail) * block, Double(volume.f_blocks) * block)
        }
        let chain = configuration.peerTLS.flatMap { try? Certificate.read($0.certificate) }
        files.certificateEnd = chain?.map { Double($0.validUntil) }.min()
        return files
    }

    private static func watchLag(in registry: MetricsRegistry) {
        let lag = registry.histogram(
            "amas_runtime_loop_lag_seconds", help: "Timer lag of the Swift concurrency thread pool.",
            unit: .seconds, buckets: .network)
        Task {
            while true {
                let due = ContinuousClock.now + lagInterval
                guard (try? await Task.sleep(until: due, tolerance: .zero)) != nil else { return }
                lag.observe(.now - due)
            }
        }
    }
}
