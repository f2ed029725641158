import APICore
import Raft
import RaftServer
import SecurityAgents

/// Where a setting was written.
enum SettingOrigin: Equatable, Sendable, CustomStringConvertible {
    case line(Int)
    case environment(String)
    case flag

    var description: String {
        switch self {
        case .line(let number): "line \(number)"
        case .environment(let name): name
        case .flag: "--set"
        }
    }
}

/// One setting: its name in the file, what it is, and how it may be set from outside.
public struct Setting: Sendable {
    enum Kind: Equatable, Sendable {
        case text, secretText, integer(ClosedRange<Int>), dollars, flag, address, list, members, providers, objects
    }

    public var key: String
    var kind: Kind
    /// As it would be written in the file; nil if the setting has no default.
    public var standard: String?
    public var meaning: String

    /// `cluster.data_folder` is `AMAS_CLUSTER_DATA_FOLDER` in the environment.
    public var environmentName: String { "AMAS_" + key.uppercased().replacing(".", with: "_") }

    public static let all = table(for: NodeFeatures.all)

    static func table(for features: [any NodeFeature.Type]) -> [Setting] {
        general + features.flatMap { $0.settingGroup.all }
    }

    private static let general: [Setting] = [
        Setting(
            key: "cluster.id", kind: .text, standard: nil, meaning: "Cluster ID. Must be the same on every node."),
        Setting(
            key: "cluster.node", kind: .integer(NodeConfiguration.memberIDs), standard: nil,
            meaning: "This node's member ID."),
        Setting(
            key: "cluster.members", kind: .members, standard: nil,
            meaning: "Initial members, each with id, name and peer address."),
        Setting(
            key: "cluster.join", kind: .flag, standard: "false",
            meaning: "Join a running cluster (amas cluster add). Its members need not be listed in cluster.members."),
        Setting(
            key: "cluster.data_folder", kind: .text, standard: nil,
            meaning: "Data directory for this node's Raft log, snapshots and identity."),
        Setting(
            key: "cluster.listen", kind: .address, standard: nil,
            meaning: "Listen address for connections from other members."),
        Setting(
            key: "cluster.certificate", kind: .text, standard: nil,
            meaning: "This node's peer certificate (PEM), from `amas certs`. Required unless cluster.insecure is set."),
        Setting(
            key: "cluster.private_key", kind: .text, standard: nil, meaning: "Private key of the certificate (PEM)."),
        Setting(
            key: "cluster.authorities", kind: .text, standard: nil, meaning: "Certificate of the cluster's CA (PEM)."
        ),
        Setting(
            key: "cluster.insecure", kind: .flag, standard: "false",
            meaning: "Disable TLS between members. For tests on loopback only."),
        Setting(
            key: "cluster.heartbeat_milliseconds", kind: .integer(5...5000), standard: "50",
            meaning: "Raft heartbeat interval. An idle leader may add up to 100 ms."),
        Setting(
            key: "cluster.election_milliseconds", kind: .integer(50...60000), standard: "500",
            meaning: "Raft election timeout."),
        Setting(
            key: "cluster.realtime_priority", kind: .integer(0...99), standard: "10",
            meaning:
                "SCHED_FIFO priority for Raft threads that are scheduled late, if the system permits it. 0 disables it."
        ),
        Setting(
            key: "cluster.priority", kind: .integer(0...Int(RaftSettings.highestPriority)),
            standard: "\(RaftSettings.highestPriority)",
            meaning: "Election priority. A node with a lower value lets the others campaign first."),
        Setting(
            key: "cluster.outstanding_megabytes", kind: .integer(1...1024), standard: "64",
            meaning: "Limit on this node's pending Raft proposals. Further writes get 503."),
        Setting(
            key: "cluster.snapshot_megabytes_per_second", kind: .integer(1...10_000), standard: "64",
            meaning: "Bandwidth limit for sending snapshots to lagging members."),
        Setting(
            key: "cluster.log_entries", kind: .integer(1_000...10_000_000),
            standard: "\(ServerLimits().retainedEntries)",
            meaning:
                """
                Log entries retained behind a snapshot for a lagging member; a tenth of them while none lags. Also the \
                number of entries between snapshots.
                """
        ),
        Setting(
            key: "cluster.log_megabytes", kind: .integer(1...100_000),
            standard: "\(ServerLimits().retainedBytes >> 20)",
            meaning:
                """
                Like cluster.log_entries, in megabytes; the lower limit applies. Up to twice this amount is held in \
                memory, and five times on a leader while a member catches up from a snapshot.
                """
        ),
        Setting(
            key: "cluster.segment_megabytes", kind: .integer(17...1024), standard: "64",
            meaning:
                """
                Size of new log segments. A node fills the current segment and a spare one with zeros in advance, so \
                a new node writes twice this amount.
                """
        ),
        Setting(
            key: "cluster.purge_seconds", kind: .integer(4...31_536_000),
            standard: "\(ServerLimits().purgeMilliseconds / 1_000)",
            meaning:
                """
                Longest time for which this node's Raft log, snapshots and payload files keep a deleted task or \
                conversation. Deletions cause about two snapshots in this time at most.
                """
        ),
        Setting(
            key: "cluster.compat_version", kind: .integer(1...Int(Version.machine)), standard: "\(Version.machine)",
            meaning:
                "Highest state machine version this node uses. Set the previous version to keep rollback possible."
        ),
        Setting(
            key: "cluster.admission_tasks", kind: .integer(1...10_000_000), standard: "500000",
            meaning:
                "Initial admission limit of a new cluster: new tasks get 503 while this many are not yet in PostgreSQL."
        ),
        Setting(
            key: "cluster.admission_megabytes", kind: .integer(1...1_000_000), standard: "1024",
            meaning:
                """
                Initial admission limit of a new cluster: new tasks get 503 while this much task data is live or not \
                yet in PostgreSQL.
                """
        ),
        Setting(
            key: "http.listen", kind: .address, standard: "127.0.0.1:8080", meaning: "Listen address for clients."),
        Setting(
            key: "http.admin_listen", kind: .address, standard: "",
            meaning:
                """
                Separate listen address for the member, settings, metrics, user and audit routes. Empty: use \
                http.listen.
                """
        ),
        Setting(
            key: "http.tls.certificate", kind: .text, standard: "",
            meaning: "HTTP server certificate with its chain (PEM), reloaded on SIGHUP. Empty: no TLS."),
        Setting(key: "http.tls.key", kind: .text, standard: "", meaning: "Private key of the certificate (PEM)."),
        Setting(
            key: "http.trusted_proxies", kind: .list, standard: "127.0.0.0/8,::1",
            meaning: "Address ranges of load balancers that are trusted to report the client address."),
        Setting(
            key: "http.trusted_header", kind: .text, standard: ForwardingHeader.xForwardedFor.rawValue,
            meaning: "Header with the client address: X-Forwarded-For or Forwarded. The other one is ignored."),
        Setting(
            key: "http.allowed_origins", kind: .list, standard: "",
            meaning:
                "Origins allowed to make cross-origin (CORS) requests, such as https://ops.example.org. Empty: none."),
        Setting(
            key: "http.reads_per_minute", kind: .integer(SettingReader.requestsPerMinute),
            standard: "\(RateLimits().reads)",
            meaning:
                """
                Cluster-wide rate limit for reads, per route and per user or API key. The operator key is exempt. 0: \
                no limit.
                """
        ),
        Setting(
            key: "http.writes_per_minute", kind: .integer(SettingReader.requestsPerMinute),
            standard: "\(RateLimits().writes)",
            meaning: "Like http.reads_per_minute, for writes."),
        Setting(
            key: "http.models_per_minute", kind: .integer(SettingReader.requestsPerMinute),
            standard: "\(RateLimits().models)",
            meaning: "Like http.reads_per_minute, for model requests."),
        Setting(
            key: "http.model_body_megabytes", kind: .integer(1...256), standard: "\(APILimits().promptBytes >> 20)",
            meaning: "Maximum size of a request to /v1, in MiB."),
        Setting(
            key: "http.model_in_flight_megabytes", kind: .integer(1...65_536),
            standard: "\(APILimits().promptBytesInFlight >> 20)",
            meaning: "Total size of the requests to /v1 that a node serves at once, in MiB. Further requests get 503."),
        Setting(
            key: "http.value_in_flight_megabytes", kind: .integer(1...65_536),
            standard: "\(APILimits().valueBytesInFlight >> 20)",
            meaning: "Total size of the checkpoints, results and batches over 1 MiB that a node handles at once, "
                + "in MiB. Further requests wait up to 5 s, and then get 503."),
        Setting(
            key: "http.logins_per_minute", kind: .integer(SettingReader.requestsPerMinute),
            standard: "\(RateLimits().logins)",
            meaning: "Rate limit for login attempts, per address or IPv6 network."),
        Setting(
            key: "http.route_limits", kind: .list, standard: "",
            meaning:
                "Rate limit overrides for single routes, by operationId in /openapi.json, such as create_task=600."),
        Setting(
            key: "http.api_key_file", kind: .text, standard: nil, meaning: "File that contains the operator API key."),
        Setting(
            key: "http.balancer_milliseconds", kind: .integer(0...10000), standard: "5000",
            meaning: "At shutdown, how long the node keeps serving requests after it reports not ready."),
        Setting(
            key: "postgres.url", kind: .secretText, standard: "",
            meaning: "PostgreSQL connection string. Empty: run without PostgreSQL."),
        Setting(
            key: "postgres.owner_url", kind: .secretText, standard: "",
            meaning:
                """
                Connection string of the role that owns and migrates the tables. If set, the role of postgres.url \
                cannot modify the audit chain. Empty: use postgres.url for both.
                """
        ),
        Setting(
            key: "postgres.connections", kind: .integer(1...64), standard: "4",
            meaning: "Size of the connection pool for queries."),
        Setting(
            key: "workspace.roots", kind: .list, standard: nil,
            meaning: "Directories that agents may read. The target `.` is the first one."),
        Setting(
            key: "executor.slots", kind: .integer(0...4096), standard: "32",
            meaning: "Maximum concurrent tasks on this node. 0: run no tasks."),
        Setting(
            key: "executor.tool_threads", kind: .integer(1...256), standard: "8",
            meaning: "Maximum number of agents that run tools concurrently, each in its own process."),
        Setting(
            key: "access.token_minutes", kind: .integer(1...60), standard: "15",
            meaning: "Lifetime of an access token. Clients refresh it automatically."),
        Setting(
            key: "access.idle_login_hours", kind: .integer(1...8_760), standard: "168",
            meaning: "Idle timeout of a login."),
        Setting(
            key: "access.login_hours", kind: .integer(1...8_760), standard: "720",
            meaning: "Maximum lifetime of a login."),
        Setting(
            key: "access.fresh_login_minutes", kind: .integer(1...1_440), standard: "15",
            meaning: "Maximum age of the login for creating API keys, granting roles or setting passwords."),
        Setting(
            key: "access.failures_per_account", kind: .integer(1...1000), standard: "10",
            meaning: "Consecutive wrong passwords after which an address is locked out of that account."),
        Setting(
            key: "access.failures_per_address", kind: .integer(1...100_000), standard: "50",
            meaning: "Wrong passwords after which an address is locked out of all accounts."),
        Setting(
            key: "access.failure_minutes", kind: .integer(1...1_440), standard: "15",
            meaning: "Duration of a lockout."),
        Setting(
            key: "access.password_cost", kind: .integer(10...17), standard: "15",
            meaning:
                "Cost of hashing a password, as the binary logarithm of scrypt's N. A login renews a hash that has "
                + "another cost, so use one value on all nodes. Values below 15 are for tests only."),
        Setting(
            key: "access.oidc.issuer", kind: .text, standard: "",
            meaning:
                """
                Issuer of the OpenID Connect identity provider, exactly as the provider reports it. Empty: no OIDC \
                login.
                """
        ),
        Setting(
            key: "access.oidc.client_id", kind: .text, standard: "",
            meaning: "Client ID of this cluster at the identity provider."),
        Setting(
            key: "access.oidc.audience", kind: .text, standard: "",
            meaning: "Audience that the provider's access tokens may have in place of the client ID."),
        Setting(
            key: "access.oidc.client_secret_file", kind: .text, standard: "",
            meaning: "File that contains the client secret. Empty for a public client."),
        Setting(
            key: "access.oidc.redirect_url", kind: .text, standard: "",
            meaning: "Public URL of /api/v1/auth/oidc/callback, as registered with the identity provider."),
        Setting(
            key: "access.oidc.scopes", kind: .list, standard: "profile,email",
            meaning: "Scopes to request in addition to openid."),
        Setting(
            key: "access.oidc.roles_claim", kind: .text, standard: "",
            meaning: "Token claim that lists a user's groups, such as groups or realm_access.roles."),
        Setting(
            key: "access.oidc.role_map", kind: .list, standard: "",
            meaning: "Mapping from groups to roles, such as operators=cluster_admin."),
        Setting(
            key: "access.oidc.team_map", kind: .list, standard: "",
            meaning: "Mapping from the groups in roles_claim to teams, such as finance-dev=billing."),
        Setting(
            key: "access.oidc.default_roles", kind: .list, standard: "",
            meaning: "Roles of every user that the identity provider authenticates, such as viewer. Empty: none."),
        Setting(
            key: "access.opa.url", kind: .text, standard: "",
            meaning: "URL of an Open Policy Agent (OPA), which can deny requests that the roles allow. Empty: none."),
        Setting(
            key: "access.opa.path", kind: .text, standard: "/v1/data/amas/authz/allow",
            meaning: "Path of the OPA decision. Sources/Services/Access/Policy/Rego has an example policy."),
        Setting(
            key: "access.opa.timeout_ms", kind: .integer(1...10_000), standard: "100",
            meaning: "Timeout of an OPA query. After two attempts the request gets 503."),
        Setting(
            key: "access.opa.token_file", kind: .text, standard: "",
            meaning: "File that contains the token for OPA. Empty: none."),
        Setting(
            key: "admin.password_file", kind: .text, standard: "",
            meaning:
                """
                File that contains the password of the first user, admin. If empty, a password is generated and \
                written to admin-password in the data directory.
                """
        ),
        Setting(
            key: "egress.allow_private", kind: .list, standard: "",
            meaning: "Private address ranges that task targets may use."),
        Setting(
            key: "egress.allow_hosts", kind: .list, standard: "",
            meaning:
                "Allowlist of hosts for task targets, such as example.org or *.example.org. Empty: any public host."
        ),
        Setting(
            key: "egress.allow_http", kind: .flag, standard: "false",
            meaning: "Allow task targets without TLS, as is common for metrics and internal services."),
        Setting(
            key: "egress.name_servers", kind: .list, standard: "",
            meaning:
                "DNS servers (IPv4 address, optional port) to use instead of the system's."
        ),
        Setting(
            key: "egress.proxy", kind: .text, standard: "",
            meaning: "HTTP proxy for calls to providers and other configured services, except on loopback. Empty: none."
        ),
        Setting(
            key: "egress.proxy_bypass", kind: .list, standard: "", meaning: "Hosts that bypass the proxy."
        ),
        Setting(
            key: "egress.calls_per_host", kind: .integer(1...4096), standard: "256",
            meaning:
                """
                Maximum concurrent requests from this node to one host, such as a provider. Further requests wait \
                briefly.
                """
        ),
        Setting(
            key: "registries.rdap", kind: .text, standard: DomainSources().registries,
            meaning: "RDAP bootstrap registry (RFC 9224) that agents use for domain lookups."),
        Setting(
            key: "registries.whois", kind: .address, standard: "\(DomainSources().whois)",
            meaning: "WHOIS server that refers to the servers of all top-level domains, for registries without RDAP."),
        Setting(
            key: "providers", kind: .providers, standard: "",
            meaning: "AI providers in order of preference. For those in `amas config providers`, the id is enough."),
        Setting(
            key: "providers_catalogue", kind: .text, standard: "",
            meaning: "File that replaces the built-in provider catalogue."),
        Setting(
            key: "providers_prices", kind: .text, standard: "",
            meaning: "File from `amas providers import-prices`, for models without a configured price."),
        Setting(
            key: "router.strategy", kind: .text, standard: "quality_first",
            meaning: "Routing strategy: quality_first, speed_first, cost_optimized or balanced."),
        Setting(
            key: "router.hedge_percent", kind: .integer(0...100), standard: "5",
            meaning:
                "Maximum percentage of requests that are hedged: also sent to a second provider when the first is slow."
        ),
        Setting(
            key: "router.timeout_seconds", kind: .integer(1...Int(APILimits().modelSeconds)),
            standard: "\(APILimits().modelDefaultSeconds)",
            meaning: "Time for all provider calls of a request to /v1 without X-Amas-Timeout."),
        Setting(
            key: "router.require_prices", kind: .flag, standard: "false",
            meaning: "Refuse calls to models without a configured price, which would pass any budget."),
        Setting(
            key: "router.cache_megabytes", kind: .integer(0...100_000), standard: "32",
            meaning: "Size of the response cache, for requests that opt in."),
        Setting(
            key: "router.daily_usd", kind: .dollars, standard: "0",
            meaning: "Daily (UTC) limit on the cluster's provider spending. 0: no limit."),
        Setting(
            key: "router.daily_usd_per_principal", kind: .dollars, standard: "0",
            meaning: "Daily (UTC) limit on one principal's provider spending. 0: no limit."),
        Setting(
            key: "router.daily_usd_per_key", kind: .dollars, standard: "0",
            meaning: "Daily (UTC) limit on what one API key spends through /v1. 0: no limit."),
        Setting(
            key: "router.daily_usd_by_key", kind: .list, standard: "",
            meaning: "Daily limits of single API keys, such as KEY_ID=2.50. They replace router.daily_usd_per_key."),
        Setting(
            key: "router.model_aliases", kind: .list, standard: "",
            meaning: "Further model names, each with the providers to try in order, such as gpt-4o=openai/MODEL groq."),
        Setting(
            key: "breaker.failures_in_row", kind: .integer(1...1000), standard: "5",
            meaning: "Consecutive failures, across all nodes, that open a provider's circuit breaker."),
        Setting(
            key: "breaker.error_percent", kind: .integer(1...100), standard: "50",
            meaning: "Percentage of failed calls in the window that opens the circuit breaker."),
        Setting(
            key: "breaker.fewest_calls", kind: .integer(1...100_000), standard: "10",
            meaning: "Minimum number of calls in the window for breaker.error_percent to apply."),
        Setting(
            key: "breaker.window_seconds", kind: .integer(1...3600), standard: "60",
            meaning: "Length of the window for breaker.error_percent."),
        Setting(
            key: "breaker.first_wait_seconds", kind: .integer(1...86_400), standard: "60",
            meaning:
                "Delay before an open circuit breaker or a disabled key is probed. It doubles after each failed probe."),
        Setting(
            key: "breaker.longest_wait_seconds", kind: .integer(1...86_400), standard: "600",
            meaning: "Maximum delay between probes."),
        Setting(
            key: "breaker.successes_to_close", kind: .integer(1...10), standard: "2",
            meaning: "Successful probes needed to close the circuit breaker. The cluster runs one at a time."),
        Setting(
            key: "breaker.probe_seconds", kind: .integer(1...600), standard: "30",
            meaning: "Timeout of a probe."),
        Setting(
            key: "breaker.calls_under_suspicion", kind: .integer(1...1000), standard: "2",
            meaning:
                "Maximum concurrent calls per node to a provider that has failed and not succeeded since."),
        Setting(
            key: "privacy.class", kind: .text, standard: "internal",
            meaning:
                """
                Data classification: public, internal, confidential, restricted or top_secret. A higher class redacts \
                more from results and provider requests.
                """
        ),
        Setting(
            key: "privacy.logs", kind: .list, standard: "",
            meaning:
                """
                Treatment of each kind of personal data in logs, such as ip_address=keep: keep, replace (default), \
                mask or hash.
                """
        ),
        Setting(
            key: "privacy.stored_output", kind: .list, standard: "",
            meaning: "Like privacy.logs, for agent results. Overrides the treatment of privacy.class."),
        Setting(
            key: "privacy.provider_egress", kind: .list, standard: "",
            meaning: "Like privacy.logs, for requests to AI providers. Overrides the treatment of privacy.class."),
        Setting(
            key: "privacy.trusted_providers", kind: .list, standard: "",
            meaning: "IDs of AI providers that receive unredacted data, such as a self-hosted one."),
        Setting(
            key: "privacy.salt_file", kind: .text, standard: "",
            meaning:
                """
                File with a secret salt, the same on every node, that makes hashes comparable. Empty: they are not \
                comparable.
                """
        ),
        Setting(
            key: "log.level", kind: .text, standard: "info",
            meaning: "Log level: trace, debug, info, notice, warning, error or critical."),
        Setting(key: "log.format", kind: .text, standard: "json", meaning: "Log format: json or text."),
        Setting(
            key: "traces.per_second", kind: .integer(0...100_000), standard: "10",
            meaning: "New traces that this node samples per second. A traceparent from the caller overrides this."),
        Setting(
            key: "traces.collector", kind: .text, standard: "",
            meaning: "OTLP/HTTP collector, such as http://collector:4318. Empty: spans are kept only for amas trace."),
        Setting(
            key: "traces.protocol", kind: .text, standard: "http/json", meaning: "http/json or http/protobuf."),
        Setting(
            key: "traces.headers_file", kind: .text, standard: "",
            meaning: "File with headers for the collector, such as an API key: one Name: value per line."),
    ]
}
