import AnalysisKit

/// A function to which a web framework passes parts of the request, as Flask, FastAPI, Spring and NestJS do.
struct RouteHandler {
    private static let mostDecoratorTokens = 80
    private static let requestAnnotations: Set<String> = [
        "PathVariable", "RequestParam", "RequestHeader", "PathParam", "QueryParam", "FromRoute", "FromQuery", "Param",
    ]
    /// The framework refuses other text for these.
    private static let convertedTypes: Set<String> = [
        "int", "Int", "Integer", "long", "Long", "float", "double", "number", "bool", "boolean", "UUID", "Guid",
    ]

    let view: CodeView
    /// The function's first token.
    let start: Int
    /// The parenthesis that opens its parameters.
    let open: Int

    /// Whether the client chooses the text of a parameter.
    func takesFromRequest(_ parameter: String) -> Bool {
        let declarations = view.parts(of: open, hasAngles: true).map { $0.map(view.text) }
        guard let words = declarations.first(where: { $0.contains(parameter) }),
            Self.convertedTypes.isDisjoint(with: words)
        else { return false }
        if !Self.requestAnnotations.isDisjoint(with: words) { return true }
        let placeholders = [
            "<\(parameter)>", "<string:\(parameter)>", "<path:\(parameter)>", "{\(parameter)}", "{\(parameter):path}",
        ]
        return routes.contains { route in placeholders.contains { route.contains($0) } }
    }

    /// The paths in the decorators directly above the function, such as `@app.route("/users/<name>")`.
    private var routes: [String] {
        var paths: [String] = []
        var line: [String] = []
        for position in (max(0, start - Self.mostDecoratorTokens)..<start).reversed() {
            let text = view.text(position)
            if let path = text.unquoted, path.hasPrefix("/") { line.append(path) }
            guard position == 0 || view.newlineBefore(position) else { continue }
            if text.hasPrefix("@") {
                paths += line
                line = []
            } else if view.indentation(position) <= view.indentation(start), view.isName(position) {
                break
            }
        }
        return paths
    }
}
