public import LoopbackServer

/// A web site whose headers protect nobody on the page `/bad`, and a project with weak spots.
public enum SecurityFaults {
    public static func site() throws -> LoopbackServer {
        try LoopbackServer { connection, request in
            let good = """
                Content-Security-Policy: default-src 'self'; frame-ancestors 'none'\r
                X-Content-Type-Options: nosniff\r
                Referrer-Policy: no-referrer\r
                Set-Cookie: session=1; Secure; HttpOnly; SameSite=Lax\r

                """
            let bad = """
                Server: Apache/2.2.1\r
                Content-Security-Policy: script-src * 'unsafe-inline'\r
                Access-Control-Allow-Origin: https://origin.invalid\r
                Access-Control-Allow-Credentials: true\r
                Set-Cookie: session=1\r

                """
            let fields = request.target == "/good" ? good : bad
            try connection.write("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\(fields)\r\nhi")
            return .keep
        }
    }

    /// - Parameter url: of a page of the site.
    public static func planted(_ url: String) -> Set<Planted> {
        let rules =
            url.hasSuffix("/good")
            ? ["plain-transport"]
            : [
                "plain-transport", "unsafe-csp", "framing", "sniffing", "referrer", "cookie-plain", "cookie-scripts",
                "version", "any-origin",
            ]
        return Set(rules.map { Planted("headers.\($0)", url, 1) })
    }

    /// What ``project`` is held against.
    public static let advisories = "advisories.ndjson"

    public static let project = PlantedProject(
        [
            "package.json": """
            {"dependencies": {
            "left": "1.2.3",
            "right": "^4.0.0",
            "other": "1.2.3"}}
            """,
            "requirements.txt": "Some_Thing==2.0.0rc1\nfine==2.0.0\n",
            advisories: [
                record(
                    "A-1", "npm", "left", #"{"introduced":"0"},{"fixed":"1.2.4"}"#,
                    #","database_specific":{"severity":"LOW"}"#),
                record("A-2", "npm", "right", #"{"introduced":"4.0.0"},{"last_affected":"4.1.0"}"#),
                record("A-3", "PyPI", "some-thing", #"{"introduced":"1.0"},{"fixed":"2.0.0"}"#),
                record("A-4", "PyPI", "fine", #"{"introduced":"1.0"},{"fixed":"2.0.0"}"#),
                record("A-5", "PyPI", "other", #"{"introduced":"0"}"#),
                record("A-6", "npm", "other", #"{"introduced":"0"}"#, #","withdrawn":"2026-01-01T00:00:00Z""#),
            ].joined(separator: "\n"),
        ],
        planted: [
            Planted("dependency.vulnerable", "requirements.txt", 1),
            Planted("dependency.vulnerable", "package.json", 2),
            Planted("dependency.vulnerable", "package.json", 3),
        ])

    private static func record(
        _ id: String, _ ecosystem: String, _ name: String, _ events: String, _ more: String = ""
    ) -> String {
        """
        {"id":"\(id)","summary":"bad","affected":[{"package":{"ecosystem":"\(ecosystem)","name":"\(name)"},\
        "ranges":[{"type":"SEMVER","events":[\(events)]}]}]\(more)}
        """
    }
}
