import Egress
package import HTTPTypes

/// Finds the route of a request. The same lines make the OpenAPI document.
package struct RouteTable: Sendable {
    package enum Match: Sendable {
        case route(Route, parameters: [String])
        /// The path exists, for these methods only.
        case otherMethods([HTTPRequest.Method])
        case nothing
    }

    /// The more specific one sorts first.
    private enum Segment: Comparable {
        case literal(Substring)
        case parameter
        /// At the end: everything that is left.
        case rest
    }

    /// All routes of one path template.
    private struct Place {
        var segments: [Segment]
        var routes: [Route]
    }

    package let routes: [Route]
    private let dialects: [ClientDialect]
    private let places: [Place]
    /// The places without parameters.
    private let literals: [Substring: Int]

    /// - Precondition: no method of a path is declared twice.
    package init(_ routes: [Route]) {
        self.routes = routes
        dialects = routes.compactMap(\.traits.dialect)
        var places: [Place] = []
        for route in routes {
            let segments = Self.split(route.path[...]).map { part in
                part.hasSuffix("*}") ? Segment.rest : part.hasPrefix("{") ? .parameter : .literal(part)
            }
            if let known = places.firstIndex(where: { $0.segments == segments }) {
                precondition(
                    !places[known].routes.contains { $0.method == route.method },
                    "\(route.method) \(route.path) is declared twice")
                places[known].routes.append(route)
            } else {
                places.append(Place(segments: segments, routes: [route]))
            }
        }
        // A literal segment wins over a parameter, in whichever order the groups are listed.
        places.sort { $0.segments.lexicographicallyPrecedes($1.segments) }
        self.places = places
        literals = Dictionary(
            uniqueKeysWithValues: places.indices.compactMap { index in
                let path = places[index].routes[0].path[...]
                return path.contains("{") ? nil : (path, index)
            })
    }

    /// The dialect for a path that matches no route.
    package func dialect(of path: String) -> ClientDialect? { dialects.first { path.hasPrefix($0.pathPrefix) } }

    /// HEAD is answered like GET; the responder leaves the body away.
    package func match(_ method: HTTPRequest.Method, _ path: Substring) -> Match {
        if let index = literals[path] { return Self.match(method, at: places[index], parameters: []) }
        let parts = Self.split(path)
        for place in places {
            guard let parameters = Self.parameters(of: place.segments, in: parts, of: path) else { continue }
            return Self.match(method, at: place, parameters: parameters)
        }
        return .nothing
    }

    private static func match(_ method: HTTPRequest.Method, at place: Place, parameters: [String]) -> Match {
        let wanted = method == .head ? .get : method
        guard let route = place.routes.first(where: { $0.method == wanted }) else {
            return .otherMethods(allowed(place.routes))
        }
        return .route(route, parameters: parameters)
    }

    private static func split(_ path: Substring) -> [Substring] {
        path.split(separator: "/", omittingEmptySubsequences: false)
    }

    private static func parameters(of segments: [Segment], in parts: [Substring], of path: Substring) -> [String]? {
        guard segments.count == parts.count || segments.count < parts.count && segments.last == .rest else {
            return nil
        }
        var values: [String] = []
        for (place, segment) in segments.enumerated() {
            let part = segment == .rest ? path[parts[place].startIndex...] : parts[place]
            switch segment {
            case .literal(let text): guard text == part else { return nil }
            case .parameter, .rest:
                guard !part.isEmpty, let value = PercentEncoding.decode(part, plusIsSpace: false) else { return nil }
                values.append(value)
            }
        }
        return values
    }

    private static func allowed(_ routes: [Route]) -> [HTTPRequest.Method] {
        var methods = routes.map(\.method)
        if methods.contains(.get) { methods.append(.head) }
        methods.append(.options)
        return methods.sorted { $0.rawValue < $1.rawValue }
    }
}
