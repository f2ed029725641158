import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// A tool for OpenAPI documents, for people who know the endpoint of an API and not where its document is.
struct EndpointDocumentTool: Tool {
    /// What looks at the document.
    let base: any Tool

    var name: ToolName { ToolName(rawValue: "endpoint_\(base.name)") }
    var summary: String { base.summary }
    var inputSchema: JSONValue { base.inputSchema }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        // With one of these the target is a receiver, a recorded request or an object.
        guard ["platform", "from", "to"].allSatisfy({ arguments[$0] == nil }) else { return .nothingToDo(name) }
        var (arguments, place) = (arguments, "")
        if let endpoint = try WebTool.address(arguments, context.limits), var members = arguments.objectValue {
            let document = try await context.apiDocumentAddress(of: endpoint)
            members["target"] = .string(document.text)
            arguments = JSONValue(members: members)
            if document != endpoint { place = ", by \(document)" }
        }
        var evidence = try await base.run(arguments, in: context)
        evidence.tool = name
        if !evidence.headline.isEmpty { evidence.headline += place }
        return evidence
    }
}

extension ToolContext {
    /// Where frameworks publish their document, if nobody told them another place.
    private static let usualPlaces = [
        "/openapi.json", "/openapi.yaml", "/api/openapi.json", "/v3/api-docs", "/swagger/v1/swagger.json",
    ]

    /// Where the OpenAPI document of an endpoint is: right there, where its header `Link` says (`service-desc`,
    /// RFC 8631), or at a usual place of the same server.
    /// - Throws: `unreadable` where none is found; what `fetch` throws.
    func apiDocumentAddress(of endpoint: EgressURL) async throws(AgentError) -> EgressURL {
        let page = try await fetch(endpoint)
        var reason = "returned \(page.status)"
        if page.status == 200 {
            do throws(AgentError) {
                _ = try await apiDocument(.address(endpoint))
                return endpoint
            } catch {
                guard case .unreadable(_, let words) = error else { throw error }
                reason = words
            }
        }
        for place in Self.describedPlaces(page) + Self.usualPlaces {
            // Another server is not asked for what this one says of it.
            guard let url = try? page.url.resolving(place), url.endpoint == endpoint.endpoint else { continue }
            do throws(AgentError) {
                guard try await fetch(url).status == 200 else { continue }
                _ = try await apiDocument(.address(url))
                return url
            } catch {
                if error.endsRun { throw error }
            }
        }
        let places = Self.usualPlaces.joined(separator: ", ")
        throw .unreadable(path: "\(endpoint)", reason: "\(reason); no document was found at \(places) either")
    }

    /// `</openapi.json>; rel="service-desc"`
    private static func describedPlaces(_ page: WebPage) -> [String] {
        let links = (page.headers["link"] ?? "").split(separator: ",").filter { $0.contains("service-desc") }
        return links.compactMap { $0.halves(at: "<")?.1.halves(at: ">")?.0 }
    }
}
