import Cache
import Redis
import TextEncoding

/// The settings under `cache` and `redis`.
struct CacheSettings: SettingGroup {
    static let all: [Setting] = [
        Setting(
            key: "cache.memory_megabytes", kind: .integer(0...100_000), standard: "32",
            meaning: "Memory for cached archived tasks, analytics and graph results. 0: none."),
        Setting(
            key: "redis.url", kind: .secretText, standard: "",
            meaning:
                "Redis that the nodes share as a second cache level: redis://[[user]:password@]host[:port][/database], "
                + "or rediss:// for TLS. Empty: memory only."),
        Setting(
            key: "redis.url_file", kind: .text, standard: "",
            meaning: "File that contains the URL, instead of redis.url."),
        Setting(
            key: "redis.ca_file", kind: .text, standard: "",
            meaning: "CA certificates (PEM) for rediss://. Empty: those of the system."),
        Setting(
            key: "redis.timeout_milliseconds", kind: .integer(5...10_000), standard: "100",
            meaning: "How long a read waits for Redis before it queries PostgreSQL."),
    ]

    private(set) var cache = TieredCache.Settings()
    private(set) var redis = RedisClient.Settings()
    /// Nil without Redis.
    private(set) var endpoint: RedisEndpoint?
    let urlFile: String

    init(_ reader: inout SettingReader, files: SettingFiles) {
        cache.memoryBytes = reader.integer("cache.memory_megabytes") << 20
        redis.timeout = .milliseconds(reader.integer("redis.timeout_milliseconds"))
        urlFile = reader.text("redis.url_file")
        var (key, url) = ("redis.url", reader.text("redis.url"))
        if !urlFile.isEmpty {
            if !url.isEmpty { reader.report("redis.url_file", "conflicts with redis.url") }
            let content = files.read(urlFile)
            if content == nil { reader.report("redis.url_file", "cannot be read: \(urlFile)") }
            (key, url) = ("redis.url_file", (content ?? "").trimmed)
        }
        do throws(RedisError) {
            if !url.isEmpty { endpoint = try RedisEndpoint(url: url) }
        } catch {
            reader.report(key, "\(error)")
        }
        let authorities = reader.text("redis.ca_file")
        guard !authorities.isEmpty else { return }
        redis.caFile = authorities
        if files.read(authorities) == nil { reader.report("redis.ca_file", "cannot be read: \(authorities)") }
        if endpoint?.usesTLS == false { reader.report("redis.ca_file", "needs a rediss:// URL") }
    }

    var secretFiles: [String] { urlFile.isEmpty ? [] : [urlFile] }
}
