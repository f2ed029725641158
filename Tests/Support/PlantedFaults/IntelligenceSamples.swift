/// Small domains with their sites: `harbour.example` is neglected, `lighthouse.example` well kept, and `old.example` has expired.
/// `{site}` stands for the address of the site.
public enum IntelligenceSamples {
    public typealias Page = (status: Int, type: String, body: String)

    public static let zone = """
        harbour.example SOA ns1.harbour.example
        harbour.example A 127.0.0.1
        harbour.example NS ns1.harbour.example
        harbour.example NS ns2.gone.example
        harbour.example MX 10 mail.harbour.example
        harbour.example MX 20 spare.harbour.example
        harbour.example TXT v=spf1 include:_spf.post.example include:gone.example +all ip4:127.0.0.9
        harbour.example TXT google-site-verification=0123456789
        harbour.example CAA 0 isue letsencrypt.org
        ns1.harbour.example A 127.0.0.1
        mail.harbour.example CNAME harbour.example
        _dmarc.harbour.example TXT v=DMARC1; p=none; rua=mailto:dmarc@watch.example
        watch.example SOA ns1.post.example
        _spf.post.example TXT v=spf1 ip4:127.0.0.0/24 -all
        ns1.post.example A 127.0.0.1
        ns2.post.example AAAA ::1
        lighthouse.example SOA ns1.post.example
        lighthouse.example A 127.0.0.1
        lighthouse.example NS ns1.post.example
        lighthouse.example NS ns2.post.example
        lighthouse.example MX 10 mx.post.example
        lighthouse.example TXT v=spf1 include:_spf.post.example -all
        lighthouse.example CAA 0 issue letsencrypt.org
        mx.post.example A 127.0.0.1
        _dmarc.lighthouse.example TXT v=DMARC1; p=reject; rua=mailto:dmarc@lighthouse.example
        old.example SOA ns1.post.example
        old.example A 127.0.0.1
        old.example NS ns1.post.example
        old.example NS ns2.post.example
        old.example MX 10 mx.post.example
        old.example TXT v=spf1 include:_spf.post.example -all
        old.example CAA 0 issue letsencrypt.org
        _dmarc.old.example TXT v=DMARC1; p=reject; rua=mailto:dmarc@old.example
        """

    public static let harbour: [String: Page] = [
        "/": (
            200, "text/html",
            """
            <!doctype html>
            <html lang="en"><head>
            <meta name="generator" content="WordPress 6.4.2">
            <meta name="robots" content="noindex">
            <link rel="canonical" href="http://other.example/">
            <script src="/wp-includes/js/jquery-3.7.1.min.js"></script></head>
            <body><a href="/boats">Boats</a> <a href="/prices.pdf">Prices</a>
            <a href="https://maps.example/harbour">Map</a></body></html>
            """
        ),
        "/boats": (
            200, "text/html",
            """
            <title>Boats</title>
            <p><a href="/">Home</a>
            <p>The list of <a href="/old-boats">former boats</a>
            """
        ),
        "/robots.txt": (
            200, "text/plain",
            """
            Disallow: /early
            User-agent: *
            Dissallow: /cart
            Disallow: drafts
            Disallow: /internal/ # nobody looks here
            Disallow: /hidden
            Sitemap: {site}/sitemap.xml
            Sitemap: {site}/sitemap-news.xml
            """
        ),
        "/sitemap.xml": (
            200, "application/xml",
            """
            <?xml version="1.0" encoding="UTF-8"?>
            <urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9">
              <url><loc>{site}/boats</loc></url>
              <url><loc>{site}/sold-boat</loc></url>
              <url><loc>{site}/hidden/pier</loc></url>
              <url><loc>https://www.harbour.example/boats</loc></url>
              <url><loc>/relative</loc></url>
            </urlset>
            """
        ),
    ]

    public static let lighthouse: [String: Page] = [
        "/": (
            200, "text/html; charset=utf-8",
            """
            <!doctype html><html lang="en"><head><title>The lighthouse</title>
            <meta name="description" content="Open on Sundays"><link rel="canonical" href="{site}/"></head>
            <body><a href="/tower">Tower</a> <a href="/visit?day=sunday">Visit</a> <a href="#top">Up</a>
            <a href="mailto:keeper@lighthouse.example">Write</a></body></html>
            """
        ),
        "/tower": (
            200, "text/html", "<title>Tower</title><a href='/'>Home</a> <a href='https://maps.example/'>Map</a>"
        ),
        "/visit": (200, "text/html", "<title>Visit</title><a href='/tower'>Tower</a>"),
        "/robots.txt": (
            200, "text/plain", "User-agent: *\nDisallow: /search\nAllow: /\n\nSitemap: {site}/sitemap.xml\n"
        ),
        "/sitemap.xml": (
            200, "application/xml",
            """
            <urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9"><url><loc>{site}/</loc></url>
            <url><loc>{site}/visit?day=sunday&amp;time=noon</loc></url></urlset>
            """
        ),
    ]

    /// An answer of a registry, as RFC 9083 has it.
    public static func registration(_ domain: String, expires: String, status: String, servers: [String]) -> String {
        let hosts = servers.map { #"{"objectClassName":"nameserver","ldhName":"\#($0)"}"# }.joined(separator: ",")
        return """
            {"objectClassName": "domain", "ldhName": "\(domain.uppercased())", "status": ["\(status)"],
             "events": [{"eventAction": "registration", "eventDate": "2001-02-03T04:05:06Z"},
                        {"eventAction": "expiration", "eventDate": "\(expires)T04:05:06.789Z"}],
             "entities": [{"objectClassName": "entity", "roles": ["registrar"],
                           "vcardArray": ["vcard", [["version", {}, "text", "4.0"], ["fn", {}, "text", "Example Names"]]]}],
             "nameservers": [\(hosts)], "secureDNS": {"delegationSigned": false}}
            """
    }
}
