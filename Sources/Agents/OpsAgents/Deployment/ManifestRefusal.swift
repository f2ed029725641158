import AnalysisKit

/// Why a program gets no manifests. They run several interchangeable pods with a read-only file system, which would
/// split or lose the data of a stateful program.
struct ManifestRefusal: Error {
    let reason: String

    private static let dataStores: Set<Substring> = [
        "postgres", "postgresql", "postgis", "pgvector", "timescaledb", "mysql", "mariadb", "percona", "mssql",
        "cockroach", "mongo", "mongodb", "couchdb", "couchbase", "cassandra", "scylla", "clickhouse", "influxdb",
        "neo4j", "arangodb", "surrealdb", "questdb", "redis", "valkey", "keydb", "dragonfly", "memcached", "etcd",
        "consul", "vault", "zookeeper", "kafka", "redpanda", "rabbitmq", "activemq", "nats", "pulsar", "mosquitto",
        "elasticsearch", "opensearch", "solr", "meilisearch", "typesense", "qdrant", "weaviate", "milvus", "chroma",
        "minio", "openldap", "prometheus", "grafana", "loki", "jenkins", "gitea", "gitlab", "nextcloud", "wordpress",
        "ghost", "registry", "db", "database",
    ]
    /// Words in the names of programs that only connect to a data store.
    private static let clients: Set<Substring> = [
        "exporter", "ui", "admin", "proxy", "operator", "client", "express", "commander", "consumer", "producer",
    ]
    private static let dataStorePorts: Set<Int> = [
        1433, 1521, 2181, 2379, 3306, 5432, 5672, 5984, 6379, 7687, 9042, 9092, 9200, 11211, 26257, 27017,
    ]
    private static let singletons: Set<Substring> = [
        "cron", "crond", "beat", "celerybeat", "scheduler", "migrate", "migration", "migrations",
    ]
    private static let scratchDirectories: Set<Substring> = ["tmp", "temp", "cache", "run", "log", "logs", "shm"]

    func note(for subject: String) -> String {
        "No manifest is generated for \(subject): \(reason.shortened(toBytes: 300))."
    }

    static func storage(at paths: [String]) -> ManifestRefusal {
        ManifestRefusal(
            reason: "it keeps data in \(paths.joined(separator: ", ")), which needs a PersistentVolume and cannot be "
                + "shared by autoscaled pods")
    }

    static func isDataStore(_ image: ImageReference) -> Bool {
        // Some publishers name only the owner after the product, as in `mssql/server`.
        let parts = image.name.split(separator: "/").filter { !$0.contains(".") && $0 != "server" }
        let words = words(in: String(parts.last ?? ""))
        return !dataStores.isDisjoint(with: words) && clients.isDisjoint(with: words)
    }

    static func check(image: ImageReference) throws(ManifestRefusal) {
        guard isDataStore(image) else { return }
        throw ManifestRefusal(reason: "\(image.name) keeps data, so it needs a StatefulSet or an operator")
    }

    /// Checks a pod specification for signs that the program must not run in several pods.
    static func check(pod: DocumentNode, named name: String) throws(ManifestRefusal) {
        let writable = (pod["volumes"]?.elements ?? []).filter { volume in
            ["configMap", "secret", "projected", "downwardAPI"].allSatisfy { volume[$0] == nil }
        }
        for container in pod["containers"]?.elements ?? [] {
            try check(image: ImageReference(container["image"]?.text ?? ""))
            try check(settings: (container["env"]?.elements ?? []).compactMap { $0["value"]?.text })
            for mount in container["volumeMounts"]?.elements ?? [] where mount["readOnly"]?.bool != true {
                guard let path = mount["mountPath"]?.text, scratchDirectories.isDisjoint(with: words(in: path)),
                    writable.contains(where: { $0["name"]?.text == mount["name"]?.text })
                else { continue }
                throw storage(at: [path])
            }
        }
        for port in ManifestSet.ports(of: pod) {
            guard let number = Int(port["containerPort"]?.text ?? ""), dataStorePorts.contains(number) else { continue }
            throw ManifestRefusal(reason: "port \(number) suggests a database or broker that keeps data")
        }
        guard singletons.isDisjoint(with: words(in: name)) else {
            throw ManifestRefusal(reason: "its name suggests a scheduler or a migration, which must not run twice")
        }
    }

    /// Checks the values of environment variables for an embedded database.
    static func check(settings: [String]) throws(ManifestRefusal) {
        for value in settings where value.contains("sqlite") || (value.contains("/") && value.hasSuffix(".db")) {
            throw storage(at: ["a database file"])
        }
    }

    static func check(_ workload: Workload) throws(ManifestRefusal) {
        guard workload.claims.isEmpty else {
            throw ManifestRefusal(reason: "it keeps data in the claim \(workload.claims.joined(separator: ", "))")
        }
        guard workload.object.spec?[path: "strategy", "type"]?.text != "Recreate" else {
            throw ManifestRefusal(reason: "its Recreate strategy suggests that it must not run twice")
        }
        guard workload.replicas != 0 else { throw ManifestRefusal(reason: "it is scaled to zero") }
        try check(pod: workload.pod, named: workload.object.name)
    }

    private static func words(in text: String) -> [Substring] {
        text.lowercased().split { !$0.isLetter && !$0.isNumber }
    }
}
