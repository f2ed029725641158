import Access
import HTTPTypes
import JSON

extension OpenAPI {
    static let pagePath = "/docs"

    /// The document for a person to read, without a script.
    func page(_ routes: [Route]) -> Answer {
        var html = """
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><title>AMAS API reference</title>
            <meta name="viewport" content="width=device-width">
            <style>\(Self.style)</style></head><body>
            <h1>AMAS \(HTML.escaped(version)) API reference</h1>
            <p>OpenAPI document: <a href="\(Self.path)">\(Self.path)</a>. Errors are returned as a
            <a href="#Problem">Problem</a> (RFC 9457).</p>
            <h2>Requests</h2>

            """
        for route in routes { html += Self.section(route) }
        html += "<h2>Common responses</h2>\n"
        for (status, description) in Self.commonResponses {
            html += "<h3 id=\"\(status)\">\(status)</h3><p>\(HTML.escaped(description))</p>\n"
        }
        html += "<h2>Schemas</h2>\n"
        for (name, schema) in schemas {
            let text = String(decoding: JSONWriter.document { $0.value(schema) }, as: UTF8.self)
            html += "<h3 id=\"\(name)\">\(name)</h3><pre>\(HTML.escaped(text))</pre>\n"
        }
        return .page(html + "</body></html>\n", style: Self.style)
    }

    private static let style =
        "body{font:16px/1.5 system-ui,sans-serif;max-width:60rem;margin:3rem auto;padding:0 1rem}"
        + "h3{font:600 1rem monospace;margin:2rem 0 0}pre{white-space:pre-wrap;overflow-wrap:anywhere}"

    private static func section(_ route: Route) -> String {
        let permissions = route.access.permissions.map(\.rawValue).joined(separator: " or ")
        var lines = [permissions.isEmpty ? "No authentication required." : "Needs <code>\(permissions)</code>."]
        for item in route.query {
            lines.append("<code>?\(item.name)=</code> \(HTML.escaped(item.description))")
        }
        if !route.headers.isEmpty { lines.append("Headers: \(route.headers.joined(separator: ", "))") }
        if case .json(let schema, let isOptional) = route.body {
            lines.append("Body: \(link(schema))\(isOptional ? ", or none" : "")")
        }
        for response in route.responses {
            let schema = response.schema.map { " \(link($0))" } ?? ""
            lines.append("\(response.status): \(HTML.escaped(response.description))\(schema)")
        }
        lines.append("Also \(route.commonStatuses.map { link("\($0)") }.joined(separator: ", "))")
        let items = lines.map { "<li>\($0)</li>" }.joined()
        let title = "\(route.method.rawValue) \(route.path.replacing("*}", with: "}"))"
        let note = route.deprecation == nil ? "" : " <strong>Deprecated.</strong>"
        return "<h3>\(title)</h3><p>\(HTML.escaped(route.summary))\(note)</p><ul>\(items)</ul>\n"
    }

    private static func link(_ place: String) -> String { "<a href=\"#\(place)\">\(place)</a>" }
}
