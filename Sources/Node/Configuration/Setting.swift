import API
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
        case text, secretText, integer(ClosedRange<Int>), flag, address, list, members, providers
    }

    public var key: String
    var kind: Kind
    /// As it would be written in the file; nil if the setting has no default.
    public var standard: String?
    public var meaning: String

    /// `cluster.data_folder` is `AMAS_CLUSTER_DATA_FOLDER` in the environment.
    public var environmentName: String { "AMAS_" + key.uppercased().replacing(".", with: "_") }

    public static let all: [Setting] = [
        Setting(
            key: "cluster.id", kind: .text, standard: nil, meaning: "identifies the cluster; the same on every node"),
        Setting(
            key: "cluster.node", kind: .integer(NodeConfiguration.memberIDs), standard: nil,
            meaning: "this node's id among the members"),
        Setting(
            key: "cluster.members", kind: .members, standard: nil, meaning: "the first members: id, name, peer address"),
        Setting(
            key: "cluster.join", kind: .flag, standard: "false",
            meaning: "this node is added to a cluster that runs (amas cluster add); its members need not be named"),
        Setting(
            key: "cluster.data_folder", kind: .text, standard: nil,
            meaning: "holds the log, snapshots and identity of this node"),
        Setting(key: "cluster.listen", kind: .address, standard: nil, meaning: "where other members reach this node"),
        Setting(
            key: "cluster.certificate", kind: .text, standard: nil,
            meaning: "this node's certificate (PEM), made by `amas certs`; unless insecure"),
        Setting(key: "cluster.private_key", kind: .text, standard: nil, meaning: "its private key (PEM)"),
        Setting(
            key: "cluster.authorities", kind: .text, standard: nil, meaning: "the cluster's certificate authority (PEM)"
        ),
        Setting(
            key: "cluster.insecure", kind: .flag, standard: "false",
            meaning: "plaintext between members; for tests on loopback"),
        Setting(
            key: "cluster.heartbeat_milliseconds", kind: .integer(5...5000), standard: "50",
            meaning: "how often a leader is heard"),
        Setting(
            key: "cluster.election_milliseconds", kind: .integer(50...60000), standard: "500",
            meaning: "silence after which a new leader is sought"),
        Setting(
            key: "cluster.realtime_priority", kind: .integer(0...99), standard: "10",
            meaning: "SCHED_FIFO priority lent to Raft's threads that come late, where the system permits it; 0: none"),
        Setting(
            key: "cluster.priority", kind: .integer(0...Int(RaftSettings.highestPriority)),
            standard: "\(RaftSettings.highestPriority)",
            meaning: "how much this node is preferred as the leader: a lower one lets the others campaign first"),
        Setting(
            key: "cluster.outstanding_megabytes", kind: .integer(1...1024), standard: "64",
            meaning: "writes get 503 at this node while so much of them waits for the log"),
        Setting(
            key: "cluster.snapshot_megabytes_per_second", kind: .integer(1...10_000), standard: "64",
            meaning: "what snapshots sent to members that are far behind may take of the network and the disk"),
        Setting(
            key: "cluster.log_entries", kind: .integer(1_000...10_000_000),
            standard: "\(ServerLimits().retainedEntries)",
            meaning:
                "entries that the log keeps behind a snapshot for members that lag; after as many the next is taken"),
        Setting(
            key: "cluster.log_megabytes", kind: .integer(1...100_000),
            standard: "\(ServerLimits().retainedBytes >> 20)",
            meaning: "the same in megabytes, whichever is less; up to twice as much is in memory"),
        Setting(
            key: "cluster.compat_version", kind: .integer(1...Int(Version.machine)), standard: "\(Version.machine)",
            meaning:
                "the machine version that this node does no more than; an older one keeps the way back open while others are upgraded"
        ),
        Setting(
            key: "cluster.admission_tasks", kind: .integer(1...10_000_000), standard: "500000",
            meaning: "of a new cluster: new tasks get 503 while PostgreSQL has not taken so many"),
        Setting(
            key: "cluster.admission_megabytes", kind: .integer(1...1_000_000), standard: "1024",
            meaning: "of a new cluster: new tasks get 503 while so much is live or not taken"),
        Setting(
            key: "http.listen", kind: .address, standard: "127.0.0.1:8080", meaning: "where clients reach this node"),
        Setting(
            key: "http.admin_listen", kind: .address, standard: "",
            meaning: "where alone members, settings, metrics, users and audit are served; empty: at http.listen"),
        Setting(
            key: "http.tls.certificate", kind: .text, standard: "",
            meaning: "the certificate for clients with its chain (PEM), read again on SIGHUP; empty: plaintext"),
        Setting(key: "http.tls.key", kind: .text, standard: "", meaning: "its private key (PEM)"),
        Setting(
            key: "http.trusted_proxies", kind: .list, standard: "127.0.0.0/8,::1",
            meaning: "address ranges of balancers, which are believed when they say who the client is"),
        Setting(
            key: "http.trusted_header", kind: .text, standard: ForwardingHeader.xForwardedFor.rawValue,
            meaning: "where they say it: X-Forwarded-For or Forwarded; the other one is not read"),
        Setting(
            key: "http.allowed_origins", kind: .list, standard: "",
            meaning: "other servers whose web pages may call this one, such as https://ops.example.org; empty: none"),
        Setting(
            key: "http.reads_per_minute", kind: .integer(SettingReader.requestsPerMinute),
            standard: "\(RateLimits().reads)",
            meaning:
                "how often one user or key may use the same route to read, on all nodes together, the operator's key "
                + "excepted; 0: any number of times"),
        Setting(
            key: "http.writes_per_minute", kind: .integer(SettingReader.requestsPerMinute),
            standard: "\(RateLimits().writes)",
            meaning: "the same for requests that change something"),
        Setting(
            key: "http.models_per_minute", kind: .integer(SettingReader.requestsPerMinute),
            standard: "\(RateLimits().models)",
            meaning: "the same for questions to models"),
        Setting(
            key: "http.logins_per_minute", kind: .integer(SettingReader.requestsPerMinute),
            standard: "\(RateLimits().logins)",
            meaning: "attempts to log in from one address, or one network of IPv6"),
        Setting(
            key: "http.route_limits", kind: .list, standard: "",
            meaning:
                "limits of single routes in place of those above, by their operationId in /openapi.json, such as "
                + "create_task=600"),
        Setting(key: "http.api_key_file", kind: .text, standard: nil, meaning: "the file with the API key"),
        Setting(
            key: "http.balancer_milliseconds", kind: .integer(0...10000), standard: "5000",
            meaning: "at its end a node answers so long after it has said that it is not ready"),
        Setting(
            key: "postgres.url", kind: .secretText, standard: "",
            meaning: "PostgreSQL connection string; empty runs without"),
        Setting(
            key: "postgres.owner_url", kind: .secretText, standard: "",
            meaning:
                "the same for the role that owns the tables, used to migrate them: that of postgres.url then cannot "
                + "change the audit chain; empty: one role for both"),
        Setting(key: "postgres.connections", kind: .integer(1...64), standard: "4", meaning: "connections for queries"),
        Setting(
            key: "workspace.roots", kind: .list, standard: nil,
            meaning: "folders that agents may read; the first one is `.`"),
        Setting(
            key: "executor.slots", kind: .integer(0...4096), standard: "32",
            meaning: "tasks that run here at once; 0 runs none"),
        Setting(
            key: "executor.tool_threads", kind: .integer(1...256), standard: "8",
            meaning: "agents whose tools run at once, each in a process of its own"),
        Setting(
            key: "access.token_minutes", kind: .integer(1...60), standard: "15",
            meaning: "how long an access token is good; clients refresh it by themselves"),
        Setting(
            key: "access.idle_login_hours", kind: .integer(1...8_760), standard: "168",
            meaning: "a login ends that nobody has used for so long"),
        Setting(
            key: "access.login_hours", kind: .integer(1...8_760), standard: "720",
            meaning: "the longest that a login lasts"),
        Setting(
            key: "access.fresh_login_minutes", kind: .integer(1...1_440), standard: "15",
            meaning: "who makes keys, or gives roles or passwords, must have logged in within this time"),
        Setting(
            key: "access.failures_per_account", kind: .integer(1...1000), standard: "10",
            meaning: "after so many wrong passwords in a row an address cannot log in to the account for a while"),
        Setting(
            key: "access.failures_per_address", kind: .integer(1...100_000), standard: "50",
            meaning: "after so many wrong passwords nobody can log in from the address for a while"),
        Setting(
            key: "access.failure_minutes", kind: .integer(1...1_440), standard: "15",
            meaning: "how long that while is"),
        Setting(
            key: "access.oidc.issuer", kind: .text, standard: "",
            meaning:
                "an identity provider (OpenID Connect) with which users can log in, as it writes itself; empty: none"
        ),
        Setting(
            key: "access.oidc.client_id", kind: .text, standard: "", meaning: "what the provider calls this cluster"),
        Setting(
            key: "access.oidc.client_secret_file", kind: .text, standard: "",
            meaning: "the file with the secret that the provider gave it; empty for a client without one"),
        Setting(
            key: "access.oidc.redirect_url", kind: .text, standard: "",
            meaning: "/api/v1/auth/oidc/callback at the address that browsers know, as registered with the provider"),
        Setting(
            key: "access.oidc.scopes", kind: .list, standard: "profile,email",
            meaning: "what the provider is asked about users, beside openid"),
        Setting(
            key: "access.oidc.roles_claim", kind: .text, standard: "",
            meaning: "where the provider's tokens name a user's groups, such as groups or realm_access.roles"),
        Setting(
            key: "access.oidc.role_map", kind: .list, standard: "",
            meaning: "what a group may do here, such as operators=cluster_admin"),
        Setting(
            key: "access.oidc.default_roles", kind: .list, standard: "",
            meaning: "what everybody may do whom the provider knows, such as viewer; empty: nothing"),
        Setting(
            key: "access.opa.url", kind: .text, standard: "",
            meaning: "an Open Policy Agent, which can forbid what the roles allow; empty: none"),
        Setting(
            key: "access.opa.path", kind: .text, standard: "/v1/data/amas/authz/allow",
            meaning: "its decision; Sources/Access/Policy/Rego has a policy to begin with"),
        Setting(
            key: "access.opa.timeout_ms", kind: .integer(1...10_000), standard: "100",
            meaning: "how long it may take, twice; then the request gets 503"),
        Setting(
            key: "access.opa.token_file", kind: .text, standard: "",
            meaning: "the file with the token that it asks for; empty: none"),
        Setting(
            key: "admin.password_file", kind: .text, standard: "",
            meaning:
                "the file with the password of the first user, admin; without one it is made up, and written to "
                + "admin-password in the data folder"),
        Setting(
            key: "egress.allow_private", kind: .list, standard: "",
            meaning: "private address ranges that targets may name"),
        Setting(
            key: "egress.allow_hosts", kind: .list, standard: "",
            meaning: "the only hosts that targets may name, such as example.org or *.example.org; empty: any public one"
        ),
        Setting(
            key: "egress.allow_http", kind: .flag, standard: "false",
            meaning: "whether targets may be asked without TLS, as metrics and inner services often are"),
        Setting(
            key: "egress.name_servers", kind: .list, standard: "",
            meaning:
                "IPv4 addresses, with or without a port, that are asked for hosts in place of the system's name servers"
        ),
        Setting(
            key: "egress.proxy", kind: .text, standard: "",
            meaning: "the HTTP proxy through which providers are asked; empty: none"),
        Setting(
            key: "egress.proxy_bypass", kind: .list, standard: "", meaning: "providers' hosts that are asked without it"
        ),
        Setting(
            key: "egress.calls_per_host", kind: .integer(1...4096), standard: "256",
            meaning: "requests that one host, such as a provider's, has at once from this node; more wait for a moment"),
        Setting(
            key: "registries.rdap", kind: .text, standard: DomainSources().registries,
            meaning: "the list of registries that agents ask about domains, in the form of RFC 9224"),
        Setting(
            key: "registries.whois", kind: .address, standard: "\(DomainSources().whois)",
            meaning: "a server that knows those of all top-level domains, for registries without RDAP"),
        Setting(
            key: "providers", kind: .providers, standard: "",
            meaning: "AI providers in order of preference; of a known one the id is enough (amas config providers)"),
        Setting(
            key: "providers_catalogue", kind: .text, standard: "",
            meaning: "a file that takes the place of the known providers that came with the program"),
        Setting(
            key: "router.strategy", kind: .text, standard: "quality_first",
            meaning: "who is asked first: quality_first, speed_first, cost_optimized or balanced"),
        Setting(
            key: "router.hedge_percent", kind: .integer(0...100), standard: "5",
            meaning: "of all requests, how many may be sent to a second provider because the first keeps them waiting"),
        Setting(
            key: "router.cache_megabytes", kind: .integer(0...100_000), standard: "32",
            meaning: "for answers that callers ask to be kept"),
        Setting(
            key: "router.daily_usd", kind: .integer(0...1_000_000_000), standard: "0",
            meaning: "what everybody together may spend on providers in a day (UTC); 0: no limit"),
        Setting(
            key: "router.daily_usd_per_principal", kind: .integer(0...1_000_000_000), standard: "0",
            meaning: "what one principal may spend on providers in a day (UTC); 0: no limit"),
        Setting(
            key: "breaker.failures_in_row", kind: .integer(1...1000), standard: "5",
            meaning: "a provider's circuit opens after so many failures in a row, on all nodes together"),
        Setting(
            key: "breaker.error_percent", kind: .integer(1...100), standard: "50",
            meaning: "or when so many of a hundred calls within the window have failed"),
        Setting(
            key: "breaker.fewest_calls", kind: .integer(1...100_000), standard: "10",
            meaning: "fewer calls within the window say nothing about a percentage"),
        Setting(key: "breaker.window_seconds", kind: .integer(1...3600), standard: "60", meaning: "see error_percent"),
        Setting(
            key: "breaker.first_wait_seconds", kind: .integer(1...86_400), standard: "60",
            meaning: "an open circuit is probed after this; the wait doubles with each probe that fails"),
        Setting(
            key: "breaker.longest_wait_seconds", kind: .integer(1...86_400), standard: "600",
            meaning: "the wait grows no longer than this"),
        Setting(
            key: "breaker.successes_to_close", kind: .integer(1...10), standard: "2",
            meaning: "probes that must succeed, one at a time in the whole cluster"),
        Setting(
            key: "breaker.probe_seconds", kind: .integer(1...600), standard: "30",
            meaning: "how long a probe may take"),
        Setting(
            key: "breaker.calls_under_suspicion", kind: .integer(1...1000), standard: "2",
            meaning:
                "while a provider has failed and not succeeded since, a node begins no more calls than this at once"),
        Setting(
            key: "privacy.class", kind: .text, standard: "internal",
            meaning:
                "of what the cluster works on: public, internal, confidential, restricted or top_secret; a higher one keeps more from results and providers"
        ),
        Setting(
            key: "privacy.logs", kind: .list, standard: "",
            meaning:
                "what is done in logs with a kind of personal data: ip_address=keep, or replace, mask, hash; others are replaced"
        ),
        Setting(
            key: "privacy.stored_output", kind: .list, standard: "",
            meaning: "the same for agents' results, where the class does not say it"),
        Setting(
            key: "privacy.provider_egress", kind: .list, standard: "",
            meaning: "the same for what AI providers are sent, where the class does not say it"),
        Setting(
            key: "privacy.trusted_providers", kind: .list, standard: "",
            meaning: "ids of AI providers that get everything as it is, such as one on your own machines"),
        Setting(
            key: "privacy.salt_file", kind: .text, standard: "",
            meaning: "a file with a secret, the same on every node, so that hashes can be compared; empty: they cannot"),
        Setting(
            key: "log.level", kind: .text, standard: "info",
            meaning: "trace, debug, info, notice, warning, error or critical"),
        Setting(key: "log.format", kind: .text, standard: "json", meaning: "json or text"),
        Setting(
            key: "traces.per_second", kind: .integer(0...100_000), standard: "10",
            meaning: "new traces that this node records in a second; a caller's traceparent decides for its own"),
        Setting(
            key: "traces.collector", kind: .text, standard: "",
            meaning: "an OTLP/HTTP receiver, such as http://collector:4318; empty: spans are kept for amas trace only"),
    ]
}
