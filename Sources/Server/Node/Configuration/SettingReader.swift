import Access
import ClusterState
import Egress
import FoundationEssentials
import Postgres
import Providers
import Raft
import RaftServer
import SecurityAgents
import Yams

/// Takes settings out of their sources, and gathers what is wrong with them. Every function returns something, so that
/// reading goes on to the end and finds every problem.
struct SettingReader {
    private var sources: ConfigurationSources
    private(set) var effective: EffectiveSettings

    init(_ sources: ConfigurationSources) {
        self.sources = sources
        effective = EffectiveSettings(keys: sources.settings.map(\.key))
    }

    var problems: [ConfigurationError.Problem] { sources.problems }

    mutating func report(_ setting: String, _ message: String, at origin: SettingOrigin? = nil) {
        sources.report(setting, message, at: origin)
    }

    /// Sets the YAML that `amas config check` prints for a setting, where that is not the value that was read.
    mutating func show(_ key: String, as yaml: String) { effective.values[key] = yaml }

    private func setting(_ key: String) -> Setting {
        guard let setting = sources.settings.first(where: { $0.key == key }) else {
            preconditionFailure("every setting that is read is in the table: \(key)")
        }
        return setting
    }

    mutating func optionalText(_ key: String) -> String? {
        let setting = setting(key)
        var written = setting.standard
        if let value = sources.value(key) {
            written = value.scalar?.string
            if written == nil { report(key, "must be a single value") }
        }
        guard let text = written else { return nil }
        let isSecret = setting.kind == .secretText && !text.isEmpty
        show(key, as: isSecret ? EffectiveSettings.mask : EffectiveSettings.scalar(text))
        return text
    }

    /// Nil if the setting is empty.
    mutating func connectionString(_ key: String) -> String? {
        let url = text(key)
        if url.isEmpty { return nil }
        if (try? PostgresConfiguration(connectionString: url)) == nil {
            report(key, "is not a PostgreSQL connection string, such as postgresql://user:password@host/database")
        }
        return url
    }

    mutating func text(_ key: String) -> String {
        guard let text = optionalText(key) else {
            if sources.value(key) == nil { report(key, "is not set") }
            return ""
        }
        // Empty is a value only where it is the default: it means "without".
        if text.isEmpty, setting(key).standard != "" { report(key, "is empty") }
        return text
    }

    mutating func integer(_ key: String) -> Int {
        guard case .integer(let range) = setting(key).kind else { preconditionFailure("\(key) is an integer") }
        let text = text(key)
        if text.isEmpty { return range.lowerBound }
        guard let number = Int(text), range.contains(number) else {
            report(key, "must be a whole number from \(range.lowerBound) to \(range.upperBound), not \(text)")
            return range.lowerBound
        }
        show(key, as: "\(number)")
        return number
    }

    mutating func router() -> RouterSettings {
        var router = RouterSettings()
        let strategy = text("router.strategy")
        if let known = RoutingStrategy(rawValue: strategy) {
            router.strategy = known
        } else {
            let all = RoutingStrategy.allCases.map(\.rawValue).joined(separator: ", ")
            report("router.strategy", "must be one of \(all), not \(strategy)")
        }
        router.hedgePercent = integer("router.hedge_percent")
        router.timeout = .seconds(integer("router.timeout_seconds"))
        router.requiresPrices = flag("router.require_prices")
        router.cacheBytes = integer("router.cache_megabytes") << 20
        router.dailyLimit = dollars("router.daily_usd")
        router.dailyLimitPerPrincipal = dollars("router.daily_usd_per_principal")
        router.dailyLimitPerKey = dollars("router.daily_usd_per_key")
        router.breaker.failuresInRow = integer("breaker.failures_in_row")
        router.breaker.errorPercent = integer("breaker.error_percent")
        router.breaker.fewestCalls = integer("breaker.fewest_calls")
        router.breaker.window = .seconds(integer("breaker.window_seconds"))
        router.breaker.firstWait = .seconds(integer("breaker.first_wait_seconds"))
        router.breaker.longestWait = .seconds(integer("breaker.longest_wait_seconds"))
        router.breaker.successesToClose = integer("breaker.successes_to_close")
        router.breaker.probeTime = .seconds(integer("breaker.probe_seconds"))
        router.breaker.callsUnderSuspicion = integer("breaker.calls_under_suspicion")
        if router.breaker.longestWait < router.breaker.firstWait {
            report("breaker.longest_wait_seconds", "is shorter than breaker.first_wait_seconds")
        }
        return router
    }

    mutating func access() -> AccessConfiguration {
        var access = AccessConfiguration()
        access.accessTokenSeconds = UInt64(integer("access.token_minutes")) * 60
        access.idleLoginSeconds = UInt64(integer("access.idle_login_hours")) * 3600
        access.loginSeconds = UInt64(integer("access.login_hours")) * 3600
        access.freshLoginSeconds = UInt64(integer("access.fresh_login_minutes")) * 60
        access.failuresPerAccount = integer("access.failures_per_account")
        access.failuresPerAddress = integer("access.failures_per_address")
        access.failureSeconds = UInt64(integer("access.failure_minutes")) * 60
        access.passwordCost.iterationsLog2 = UInt64(integer("access.password_cost"))
        return access
    }

    mutating func domainSources() -> DomainSources {
        var sources = DomainSources()
        for text in list("egress.name_servers") {
            if let server = NameServer(text) {
                sources.nameServers.append(server)
            } else {
                report("egress.name_servers", "is not an IPv4 address with an optional port: \(text)")
            }
        }
        sources.registries = text("registries.rdap")
        if (try? EgressURL(sources.registries)) == nil { report("registries.rdap", "is not an http or https URL") }
        let whois = address("registries.whois")
        sources.whois = WHOISServer(host: whois.host, port: UInt16(clamping: whois.port))
        return sources
    }

    /// Nil for 0, which means no limit.
    private mutating func dollars(_ key: String) -> MicroUSD? {
        let text = text(key)
        guard let amount = Self.amount(text) else {
            report(key, "must be an amount from 0 to 1000000000, such as 2.50, not \(text)")
            return nil
        }
        show(key, as: text)
        return amount == .zero ? nil : amount
    }

    /// A tiny amount is rounded up, because 0 can mean no limit.
    static func amount(_ text: String) -> MicroUSD? {
        guard let dollars = Double(text), (0...1_000_000_000).contains(dollars) else { return nil }
        return MicroUSD(max(Int64((dollars * 1_000_000).rounded()), dollars > 0 ? 1 : 0))
    }

    mutating func flag(_ key: String) -> Bool {
        let text = text(key)
        let word = text.lowercased()
        if !["true", "false", ""].contains(word) { report(key, "must be true or false, not \(text)") }
        show(key, as: "\(word == "true")")
        return word == "true"
    }

    mutating func address(_ key: String) -> PeerAddress {
        let text = text(key)
        guard let address = PeerAddress(text) else {
            if !text.isEmpty { report(key, "must be host:port, not \(text)") }
            return PeerAddress(host: "", port: 0)
        }
        return address
    }

    mutating func list(_ key: String) -> [String] {
        let items = items(ofList: key)
        show(key, as: EffectiveSettings.list(items))
        return items
    }

    private mutating func items(ofList key: String) -> [String] {
        let isRequired = setting(key).standard == nil
        guard let value = sources.value(key) else {
            if isRequired { report(key, "is not set") }
            return (setting(key).standard ?? "").split(separator: ",").map { String($0) }
        }
        if isRequired, value.sequence?.isEmpty ?? (value.string == "") { report(key, "is empty") }
        if let items = value.sequence {
            for item in items where item.string == nil {
                report(key, "must be a list of single values", at: sources.origin(key, part: item))
            }
            return items.compactMap { $0.string }
        }
        if let one = value.string { return one.isEmpty ? [] : [one] }
        report(key, "must be a list")
        return []
    }

    /// Objects may hold secrets, so they are printed masked until the caller shows them.
    mutating func objects(_ key: String) -> [Node] {
        show(key, as: EffectiveSettings.mask)
        guard let value = sources.value(key), value.null == nil else { return [] }
        if value.sequence == nil { report(key, "must be a list") }
        return value.sequence.map(Array.init) ?? []
    }

    mutating func members(_ key: String, isOptional: Bool) -> [NodeConfiguration.Member] {
        guard let items = sources.value(key)?.sequence else {
            if !isOptional { report(key, "is not set: expected a list of id, name and peer") }
            return []
        }
        var members: [NodeConfiguration.Member] = []
        for (place, item) in items.enumerated() {
            let path = "\(key)[\(place)]"
            let origin = sources.origin(key, part: item)
            guard let mapping = item.mapping else {
                report(path, "must have id, name and peer", at: origin)
                continue
            }
            for (name, _) in mapping where !["id", "name", "peer"].contains(name.string ?? "") {
                report("\(path).\(name.string ?? "?")", "unknown setting", at: origin)
            }
            guard let id = item["id"]?.int, id > 0 else {
                report("\(path).id", "must be a whole number above zero", at: origin)
                continue
            }
            guard let text = item["peer"]?.string, let peer = PeerAddress(text) else {
                report("\(path).peer", "must be host:port", at: origin)
                continue
            }
            members.append(.init(id: NodeID(UInt64(id)), name: item["name"]?.string ?? "node\(id)", peer: peer))
        }
        return members
    }

    /// The providers that are known without being configured: the shipped ones, or those of the file that is set.
    mutating func catalogue(_ key: String, read: (String) -> String?) -> [ProviderSettings] {
        let path = text(key)
        guard let decoded = path.isEmpty ? ProviderCatalogue.shipped : read(path).map(ProviderCatalogue.decode) else {
            report(key, "cannot be read: \(path)")
            return []
        }
        do {
            let known = try decoded.get()
            // The keys are not at hand, nor needed, to see whether all else is right.
            _ = try ProviderSettings.validated(known) { reference in
                // This placeholder is valid both as an API key and as AWS credentials.
                Secret(#"{"AccessKeyId":"id","SecretAccessKey":"\#(reference.hashValue)"}"#)
            }
            for provider in known where !provider.models.isEmpty {
                report(key, "\(path): \(provider.id ?? "") has models, which belong in the setting providers")
            }
            return known
        } catch let error as ProviderConfigurationError {
            for problem in error.problems { report(key, "\(path): \(problem)") }
        } catch {
            report(key, "\(path) is not a valid provider catalogue: \(error)")
        }
        return []
    }

    mutating func providers(
        _ key: String, filledFrom catalogue: [ProviderSettings], prices: PriceList, secret: (SecretReference) -> Secret?
    ) -> [ProviderConfiguration] {
        guard let value = sources.value(key), value.null == nil else { return [] }
        guard let items = value.sequence else {
            report(key, "must be a list")
            return []
        }
        // What is no mapping is a provider without any field.
        let settings = items.map { item in
            (try? YAMLDecoder().decode(ProviderSettings.self, from: item)) ?? ProviderSettings()
        }
        do throws(ProviderConfigurationError) {
            return try ProviderSettings.validated(
                settings.map { $0.filled(from: catalogue, prices: prices) }, secret: secret)
        } catch {
            for problem in error.problems {
                report(
                    problem.field, problem.message, at: sources.origin(key, part: Self.part(problem.field, of: items)))
            }
            return []
        }
    }

    /// What `providers[2].base_url` names: the field, or the provider that lacks it.
    private static func part(_ path: String, of providers: Node.Sequence) -> Node? {
        let names = path.split { "[].".contains($0) }
        guard names.count > 2, let index = Int(names[1]), providers.indices.contains(index) else { return nil }
        let field = names[2...].joined(separator: ".")
        return providers[index].mapping?.first { $0.key.string == field }?.key ?? providers[index]
    }
}
