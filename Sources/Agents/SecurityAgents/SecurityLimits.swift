public import AnalysisKit

/// The limits that only this module's agents use.
public struct SecurityLimits: LimitGroup {
    /// The file of OSV records, in bytes.
    public var advisoryBytes: Int = 64 * 1024 * 1024

    // MARK: Looking at servers

    /// One TLS handshake, the connection included.
    public var handshake: Duration = .seconds(5)
    /// Until a port counts as closed.
    public var portConnect: Duration = .seconds(1)

    // MARK: Intelligence

    /// Until a name server is asked a second and last time.
    public var nameServerWait: Duration = .seconds(2)
    /// Records of one answer.
    public var dnsRecords: Int = 200
    /// Mail and name servers of a domain that are looked up, and domains that get its reports.
    public var dnsHosts: Int = 20
    /// Look-ups of an SPF record that are followed. Receivers give up after ten.
    public var spfLookups: Int = 40
    /// For one answer of a WHOIS server, and its size in bytes.
    public var whoisTime: Duration = .seconds(10)
    public var whoisBytes: Int = 64 * 1024
    /// Sitemaps of one site, and entries of each that are read.
    public var sitemaps: Int = 5
    public var sitemapEntries: Int = 10_000
    /// Entries whose pages are asked for.
    public var triedEntries: Int = 20
    /// Pages of one site that are visited, and links of each that are followed.
    public var crawledPages: Int = 12
    public var pageLinks: Int = 500
    /// Other hosts in the diagram of a site's links.
    public var linkedHosts: Int = 12

    public init() {}
}

extension Limits {
    public var security: SecurityLimits {
        get { self[SecurityLimits.self] }
        set { self[SecurityLimits.self] = newValue }
    }
}
