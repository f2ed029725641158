package import APICore
import FoundationEssentials
import HTTPTypes
import JSON

/// A file of the dashboard bundle, as the build embeds it in the binary.
public struct EmbeddedFile: Sendable {
    /// Relative to `/ui/`.
    let path: String
    private let base64: StaticString

    public init(path: String, base64: StaticString) {
        self.path = path
        self.base64 = base64
    }

    var bytes: [UInt8] {
        base64.withUTF8Buffer { Data(base64Encoded: Data($0)).map(Array.init) ?? [] }
    }
}

/// Serves the dashboard under `/ui/`. The page itself gets all its data from the public API.
package struct DashboardFiles: RouteGroup {
    static let path = "/ui/"

    /// No inline script or style, no other origin, and no way to turn a string into markup.
    private static let policy = """
        default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; connect-src 'self'; \
        base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; \
        trusted-types 'none'
        """
    private static let mediaTypes = [
        "css": "text/css; charset=utf-8", "html": "text/html; charset=utf-8", "js": "text/javascript; charset=utf-8",
        "svg": "image/svg+xml",
    ]

    private let files: [String: [UInt8]]

    /// - Parameter files: `index.html` and `assets/…`; `NAME.gz` is the compressed form of `NAME`.
    package init(_ files: [EmbeddedFile]) {
        self.files = Dictionary(uniqueKeysWithValues: files.map { ($0.path, $0.bytes) })
    }

    package var routes: [Route] {
        [
            Route(
                method: .get, path: "/ui", access: .open, operation: "redirect_dashboard",
                summary: "Redirect to the dashboard.", responses: [.init(302, "Redirect to /ui/.")],
                handler: { _ in .redirect(to: Self.path) }),
            Route(
                method: .get, path: Self.path, access: .open, takesOtherQuery: true, operation: "read_dashboard",
                summary: "Get the dashboard.", headers: ["If-None-Match"], responses: [.init(200, "The page.")],
                handler: { _ in page() }),
            Route(
                method: .get, path: "\(Self.path){path*}", access: .open, takesOtherQuery: true,
                operation: "read_dashboard_file", summary: "Get a page or an asset of the dashboard.",
                headers: ["If-None-Match"], responses: [.init(200, "The page or the asset.")], handler: read),
        ]
    }

    private func read(_ call: Call) async throws(Problem) -> Answer {
        let name = call.parameters[0]
        // The script routes all other paths.
        guard name.hasPrefix("assets/") else { return page() }
        guard !name.hasSuffix(".gz"), let plain = files[name] else { throw Problem(.notFound, "asset not found") }
        let compressed = call.acceptsGzip ? files["\(name).gz"] : nil
        var answer = Answer(status: 200, body: compressed ?? plain)
        let suffix = name.split(separator: ".").last.map(String.init) ?? ""
        answer.headers[.contentType] = Self.mediaTypes[suffix] ?? "text/plain; charset=utf-8"
        answer.headers[.contentEncoding] = compressed == nil ? nil : "gzip"
        answer.headers[.vary] = "Accept-Encoding"
        // An asset's name contains the hash of its content.
        answer.headers[.cacheControl] = "public, max-age=31536000, immutable"
        return answer
    }

    private func page() -> Answer {
        guard let index = files["index.html"] else { return .page(Self.missingBundlePage) }
        var answer = Answer(status: 200, body: index)
        answer.headers[.contentType] = Self.mediaTypes["html"]
        answer.headers[.contentSecurityPolicy] = Self.policy
        answer.headers[.referrerPolicy] = "same-origin"
        return answer.taggedByContent()
    }

    private static let missingBundlePage = """
        <!doctype html>
        <html lang="en"><head><meta charset="utf-8"><title>AMAS dashboard</title>
        <meta name="viewport" content="width=device-width"></head><body><main>
        <h1>This binary was built without the dashboard</h1>
        <p>The packages and the container image include it. In a source checkout, build the bundle, build the binary
        again and restart the node:</p>
        <pre>./cluster/dashboard
        ./cluster/swift build -c release --product amas</pre>
        <p><code>./cluster/up</code> runs both commands. The API does not need the dashboard.</p>
        </main></body></html>
        """
}

extension Answer {
    static func redirect(to location: String) -> Answer {
        var answer = Answer(status: 302)
        answer.headers[.location] = location
        return answer
    }
}

extension Call {
    fileprivate var acceptsGzip: Bool {
        (header(.acceptEncoding) ?? "").lowercased().filter { $0 != " " }.split(separator: ",").contains { coding in
            let parts = coding.split(separator: ";q=")
            return parts.first == "gzip" && parts.dropFirst().first.flatMap { Double($0) } != 0
        }
    }
}
