import Access
import ClusterState
import Egress
import Providers
import SecurityAgents
import Telemetry

extension NodeConfiguration: CustomStringConvertible {
    /// All settings in force, as YAML, secrets masked.
    public var description: String {
        let tls = peerTLS.map {
            "certificate: \($0.certificate)\n  private_key: \($0.privateKey)\n  authorities: \($0.authorities)"
        }
        var lines = [
            "cluster:", "  id: \(clusterID)", "  node: \(node)", "  data_folder: \(dataFolder)",
            "  listen: \"\(peerListen)\"",
            "  " + (tls ?? "insecure: true"), "  heartbeat_milliseconds: \(heartbeatMilliseconds)",
            "  election_milliseconds: \(electionMilliseconds)", "  realtime_priority: \(realtimePriority ?? 0)",
            "  priority: \(priority)", "  outstanding_megabytes: \(outstandingBytes >> 20)",
            "  snapshot_megabytes_per_second: \(snapshotBytesPerSecond >> 20)",
            "  log_entries: \(logEntries)", "  log_megabytes: \(logBytes >> 20)",
            "  compat_version: \(machineVersion)", "  admission_tasks: \(settings.admissionLimitTasks)",
            "  admission_megabytes: \(settings.admissionLimitBytes >> 20)", "  join: \(joins)",
            "  members:",
        ]
        lines += members.map { "    - {id: \($0.id), name: \($0.name), peer: \"\($0.peer)\"}" }
        lines += ["http:", "  listen: \"\(httpListen)\"", "  api_key_file: \(apiKeyFile)"]
        lines += ["  balancer_milliseconds: \(balancerMilliseconds)"] + http.description
        lines += [
            "postgres:", "  url: \(postgres == nil ? "\"\"" : "\"***\"")",
            "  owner_url: \(postgresOwner == nil ? "\"\"" : "\"***\"")", "  connections: \(postgresConnections)",
        ]
        lines += ["workspace:", "  roots: [\(workspaceRoots.joined(separator: ", "))]"]
        lines += ["executor:", "  slots: \(executorSlots)", "  tool_threads: \(toolThreads)"]
        lines += featureSettings.flatMap { $0.description }
        lines += access.description + accessServers.description
        lines += ["admin:", "  password_file: \"\(adminPasswordFile ?? "")\""]
        lines += ["egress:", "  allow_private: [\(allowPrivateRanges.joined(separator: ", "))]"]
        // A star that nothing quotes is an alias to YAML.
        func quoted(_ hosts: [String]) -> String { hosts.map { "\"\($0)\"" }.joined(separator: ", ") }
        lines += ["  allow_hosts: [\(quoted(allowedHosts))]", "  proxy: \"\(proxy)\""]
        lines += ["  proxy_bypass: [\(quoted(proxyBypass))]", "  calls_per_host: \(callsPerHost)"]
        lines += ["  allow_http: \(allowsHTTP)"]
        lines += ["  name_servers: [\(domainSources.nameServers.map { "\"\($0)\"" }.joined(separator: ", "))]"]
        lines += ["registries:", "  rdap: \"\(domainSources.registries)\"", "  whois: \"\(domainSources.whois)\""]
        lines += router.description
        lines += privacyLines
        lines += ["log:", "  level: \(logLevel)", "  format: \(logFormat)"]
        lines += ["traces:", "  per_second: \(tracesPerSecond)", "  collector: \"\(traceCollector)\""]
        lines += ["  protocol: \(collector.encoding.rawValue)", "  headers_file: \"\(collector.headersFile)\""]
        lines += ["providers_prices: \"\(providersPrices)\""]
        lines += ["providers_catalogue: \"\(providersCatalogue)\"", "providers:"]
        lines += providers.flatMap(Self.lines)
        return lines.joined(separator: "\n")
    }

    private var privacyLines: [String] {
        let exceptions = TextDestination.allCases.filter { $0 != .audit }.map { destination in
            let pairs = (privacy.exceptions[destination] ?? [:]).map { "\($0.rawValue)=\($1.rawValue)" }.sorted()
            return "  \(destination.rawValue): [\(pairs.joined(separator: ", "))]"
        }
        return ["privacy:", "  class: \(privacy.dataClass.rawValue)"] + exceptions + [
            "  trusted_providers: [\(privacy.trustedProviders.sorted().joined(separator: ", "))]",
            "  salt_file: \"\(privacySaltFile)\"",
        ]
    }

    private static func lines(of provider: ProviderConfiguration) -> [String] {
        let seconds = [
            ("connect", provider.deadlines.connect), ("first_byte", provider.deadlines.firstByte),
            ("idle", provider.deadlines.idle), ("total", provider.deadlines.total),
        ]
        var lines = [
            "tier: \(provider.tier)", "base_url: \"\(provider.baseURL)\"",
            "# with \(provider.keys.count == 1 ? "1 key" : "\(provider.keys.count) keys")",
        ]
        if let platform = provider.platform { lines.append("platform: \(platform.rawValue)") }
        lines += modelFields(of: provider)
        lines += seconds.map { "\($0)_timeout_seconds: \($1 / .seconds(1))" }
        if !provider.otherModels.isEmpty { lines.append("models:") }
        lines += provider.otherModels.map { "  - {\(modelFields(of: $0).joined(separator: ", "))}" }
        return ["  - id: \(provider.id)"] + lines.map { "    \($0)" }
    }

    private static func modelFields(of provider: ProviderConfiguration) -> [String] {
        var fields = [
            "model: \"\(provider.model)\"", "dialect: \(provider.dialect.rawValue)",
            "input_usd_per_million_tokens: \(provider.price.inputPerMillionTokens.dollars)",
            "output_usd_per_million_tokens: \(provider.price.outputPerMillionTokens.dollars)",
        ]
        if provider.modelName != provider.model { fields.append("model_name: \"\(provider.modelName)\"") }
        if let weight = provider.weight { fields.append("weight: \(weight)") }
        return fields
    }
}

extension AccessConfiguration {
    /// As lines of YAML.
    fileprivate var description: [String] {
        [
            "access:", "  token_minutes: \(accessTokenSeconds / 60)", "  idle_login_hours: \(idleLoginSeconds / 3600)",
            "  login_hours: \(loginSeconds / 3600)", "  fresh_login_minutes: \(freshLoginSeconds / 60)",
            "  failures_per_account: \(failuresPerAccount)",
            "  failures_per_address: \(failuresPerAddress)", "  failure_minutes: \(failureSeconds / 60)",
            "  password_cost: \(passwordCost.iterationsLog2)",
        ]
    }
}

extension RouterSettings {
    /// As lines of YAML.
    fileprivate var description: [String] {
        func dollars(_ limit: MicroUSD?) -> Int64 { (limit?.amount ?? 0) / 1_000_000 }
        return [
            "router:", "  strategy: \(strategy.rawValue)", "  hedge_percent: \(hedgePercent)",
            "  cache_megabytes: \(cacheBytes >> 20)", "  daily_usd: \(dollars(dailyLimit))",
            "  daily_usd_per_principal: \(dollars(dailyLimitPerPrincipal))",
            "  daily_usd_per_key: \(dollars(dailyLimitPerKey))",
            "  daily_usd_by_key: \(dailyLimitsByKey.map { "\($0)=\($1.dollars)" }.sorted())",
            "  model_aliases: \(aliases.map { "\($0)=\($1)" }.sorted())", "breaker:",
            "  failures_in_row: \(breaker.failuresInRow)", "  error_percent: \(breaker.errorPercent)",
            "  fewest_calls: \(breaker.fewestCalls)", "  window_seconds: \(breaker.window.components.seconds)",
            "  first_wait_seconds: \(breaker.firstWait.components.seconds)",
            "  longest_wait_seconds: \(breaker.longestWait.components.seconds)",
            "  successes_to_close: \(breaker.successesToClose)",
            "  probe_seconds: \(breaker.probeTime.components.seconds)",
            "  calls_under_suspicion: \(breaker.callsUnderSuspicion)",
        ]
    }
}
