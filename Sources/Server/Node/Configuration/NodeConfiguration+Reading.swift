import Access
import ClusterState
public import Egress
public import FoundationEssentials
import Logging
public import Providers
import Raft
import RaftServer

extension NodeConfiguration {
    /// Reads and checks everything.
    /// - Parameters:
    ///   - secret: reads a secret from where a provider's settings say.
    ///   - canRead: whether a file or folder is there and may be read.
    ///   - read: the text of a file, nil where it cannot be read.
    /// - Throws: all problems at once.
    public init(
        _ sources: ConfigurationSources, secret: (SecretReference) -> Secret?, canRead: @escaping (String) -> Bool,
        read: @escaping (String) -> String? = { try? String(contentsOfFile: $0, encoding: .utf8) }
    ) throws(ConfigurationError) {
        guard !sources.isUnreadable else { throw ConfigurationError(problems: sources.problems) }
        var reader = SettingReader(sources)
        clusterID = reader.text("cluster.id")
        node = NodeID(UInt64(reader.integer("cluster.node")))
        joins = reader.flag("cluster.join")
        members = reader.members("cluster.members", isOptional: joins)
        dataFolder = reader.text("cluster.data_folder")
        peerListen = reader.address("cluster.listen")
        let insecure = reader.flag("cluster.insecure")
        let files = ["cluster.certificate", "cluster.private_key", "cluster.authorities"].map {
            reader.optionalText($0)
        }
        heartbeatMilliseconds = UInt64(reader.integer("cluster.heartbeat_milliseconds"))
        electionMilliseconds = UInt64(reader.integer("cluster.election_milliseconds"))
        machineVersion = UInt32(reader.integer("cluster.compat_version"))
        settings = Settings()
        settings.admissionLimitTasks = UInt64(reader.integer("cluster.admission_tasks"))
        settings.admissionLimitBytes = UInt64(reader.integer("cluster.admission_megabytes")) << 20
        let priority = reader.integer("cluster.realtime_priority")
        realtimePriority = priority == 0 ? nil : Int32(priority)
        self.priority = UInt64(reader.integer("cluster.priority"))
        outstandingBytes = reader.integer("cluster.outstanding_megabytes") << 20
        snapshotBytesPerSecond = reader.integer("cluster.snapshot_megabytes_per_second") << 20
        logEntries = UInt64(reader.integer("cluster.log_entries"))
        logBytes = reader.integer("cluster.log_megabytes") << 20
        segmentBytes = reader.integer("cluster.segment_megabytes") << 20
        purgeSeconds = UInt64(reader.integer("cluster.purge_seconds"))
        httpListen = reader.address("http.listen")
        http = reader.http(canRead: canRead)
        apiKeyFile = reader.text("http.api_key_file")
        balancerMilliseconds = reader.integer("http.balancer_milliseconds")
        postgres = reader.connectionString("postgres.url")
        postgresOwner = reader.connectionString("postgres.owner_url")
        postgresConnections = reader.integer("postgres.connections")
        workspaceRoots = reader.list("workspace.roots")
        executorSlots = reader.integer("executor.slots")
        toolThreads = reader.integer("executor.tool_threads")
        access = reader.access()
        accessServers = reader.accessServers(read: read)
        let password = reader.text("admin.password_file")
        adminPasswordFile = password.isEmpty ? nil : password
        allowPrivateRanges = reader.list("egress.allow_private")
        allowedHosts = reader.list("egress.allow_hosts")
        allowsHTTP = reader.flag("egress.allow_http")
        domainSources = reader.domainSources()
        proxy = reader.text("egress.proxy")
        proxyBypass = reader.list("egress.proxy_bypass")
        callsPerHost = reader.integer("egress.calls_per_host")
        privacySaltFile = reader.text("privacy.salt_file")
        privacy = reader.privacy(saltFile: privacySaltFile, read: read)
        logLevel = reader.text("log.level")
        logFormat = reader.text("log.format")
        tracesPerSecond = reader.integer("traces.per_second")
        traceCollector = reader.text("traces.collector")
        collector = CollectorSettings(&reader, read: read)
        features = sources.features
        let settingFiles = SettingFiles(canRead: canRead, read: read)
        featureSettings = sources.features.map { $0.settingGroup.init(&reader, files: settingFiles) }
        let catalogue = reader.catalogue("providers_catalogue", read: read)
        let prices = reader.priceList("providers_prices", read: read)
        var keyFiles: Set<String> = []
        providers = reader.providers("providers", filledFrom: catalogue, prices: prices) { reference in
            if case .file(let path) = reference { keyFiles.insert(path) }
            return secret(reference)
        }
        providerKeyFiles = keyFiles.sorted()
        knownProviders = catalogue
        var router = reader.router()
        router.aliases = reader.modelAliases(of: providers)
        router.dailyLimitsByKey = reader.dailyLimitsByKey()
        self.router = router

        if let certificate = files[0], let key = files[1], let authorities = files[2] {
            peerTLS = PeerTLS(certificate: certificate, privateKey: key, authorities: authorities)
            if insecure { reader.report("cluster.insecure", "conflicts with the configured certificate") }
        } else {
            peerTLS = nil
            if files.contains(where: { $0 != nil }) {
                reader.report("cluster.certificate", "certificate, private_key and authorities must be set together")
            } else if !insecure {
                reader.report("cluster.certificate", "is not set; create one with `amas certs`")
            }
        }
        check(&reader)
        let named = zip(["cluster.certificate", "cluster.private_key", "cluster.authorities"], files).map {
            ($0, $1 ?? "")
        }
        let secrets = [("http.api_key_file", apiKeyFile), ("admin.password_file", adminPasswordFile ?? "")]
        for (key, path) in named + secrets where !path.isEmpty && !canRead(path) {
            reader.report(key, "cannot be read: \(path)")
        }
        for root in workspaceRoots where !canRead(root) { reader.report("workspace.roots", "cannot be read: \(root)") }
        guard reader.problems.isEmpty else { throw ConfigurationError(problems: reader.problems) }
        reader.show("cluster.members", as: shownMembers)
        reader.show("providers", as: shownProviders)
        effectiveSettings = reader.effective
    }

    private func check(_ reader: inout SettingReader) {
        if Set(members.map(\.id)).count != members.count { reader.report("cluster.members", "has a duplicate id") }
        if Set(members.map(\.name)).count != members.count { reader.report("cluster.members", "has a duplicate name") }
        let peers = members.map(\.peer)
        if Set(peers).count != peers.count { reader.report("cluster.members", "has a duplicate peer address") }
        if httpListen == peerListen, httpListen.port != 0 {
            reader.report("http.listen", "must differ from cluster.listen")
        }
        if let address = http.administration, address.port != 0, [httpListen, peerListen].contains(address) {
            reader.report("http.admin_listen", "must differ from \(address == httpListen ? "http" : "cluster").listen")
        }
        if !joins, !members.isEmpty, !members.contains(where: { $0.id == node }) {
            reader.report("cluster.node", "\(node) is not in cluster.members")
        }
        if !joins, !members.isEmpty, members.count % 2 == 0 {
            reader.report(
                "cluster.members", "an even number of voters adds no failure tolerance; use 1, 3, 5 or 7")
        }
        if heartbeatMilliseconds * 2 > electionMilliseconds {
            reader.report("cluster.election_milliseconds", "must be at least twice cluster.heartbeat_milliseconds")
        }
        if Logger.Level(rawValue: logLevel) == nil { reader.report("log.level", "is not a log level: \(logLevel)") }
        if !["json", "text"].contains(logFormat) {
            reader.report("log.format", "must be json or text, not \(logFormat)")
        }
        for range in allowPrivateRanges where IPRange(range) == nil {
            reader.report("egress.allow_private", "is not an address range such as 10.0.0.0/8: \(range)")
        }
        for (key, hosts) in [("egress.allow_hosts", allowedHosts), ("egress.proxy_bypass", proxyBypass)] {
            for host in hosts where HostPattern(host) == nil { reader.report(key, "is not a host name: \(host)") }
        }
        for id in privacy.trustedProviders.sorted() where !providers.contains(where: { $0.id.text == id }) {
            reader.report("privacy.trusted_providers", "is not a configured provider: \(id)")
        }
        if !proxy.isEmpty, (try? EgressURL(proxy)) == nil {
            reader.report("egress.proxy", "is not an http or https URL")
        }
        if !traceCollector.isEmpty, tracesURL == nil {
            reader.report("traces.collector", "is not an http or https URL")
        }
        if clusterID.utf8.count > 64 || !clusterID.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) {
            reader.report("cluster.id", "must be 1 to 64 visible ASCII characters")
        }
    }
}
