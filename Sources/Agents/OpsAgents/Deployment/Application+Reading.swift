import AnalysisKit
import TextEncoding

extension Application {
    /// - Parameters:
    ///   - name: of the folder that holds the Dockerfile.
    ///   - image: under which it is published; nil to propose a name.
    init?(_ dockerfile: Dockerfile, folder: String, image: String?, port: Int?) {
        guard let last = dockerfile.stages.last else { return nil }
        let name = Self.name(from: folder)
        self.init(
            name: name, image: image ?? "\(name):1.0.0", origin: dockerfile.file.path, isBuilt: image == nil)
        let exposed = dockerfile.finalStages.flatMap(\.instructions).filter { $0.keyword == "EXPOSE" }.flatMap(\.words)
        ports = Self.ports(port.map { ["\($0)"] } ?? exposed.map(\.text))
        user = dockerfile.last("USER").flatMap { Int($0.text.trimmed.prefix { $0 != ":" }) }
        let health = last.instructions.last { $0.keyword == "HEALTHCHECK" }
        healthPath = health.flatMap { Self.path(in: $0.words.map(\.text)) }
    }

    /// Nil for a service that cannot be moved as it is: it keeps data, or reads files of the machine.
    init?(_ service: ComposeFile.Service, of compose: ComposeFile, image: String?) {
        guard service.mounts.isEmpty, service.image != nil || service.isBuilt else { return nil }
        let name = Self.name(from: service.name)
        self.init(
            name: name, image: service.image?.text ?? image ?? "\(name):1.0.0",
            origin: "\(compose.file.path), service \(service.name)", isBuilt: service.image == nil && image == nil)
        let node = service.node
        ports = Self.ports(
            service.ports.map { "\($0.target)/\($0.networkProtocol)" } + (node["expose"]?.textElements ?? []))
        isPublic = !service.ports.isEmpty
        environment = service.environment.map { variable in
            guard let value = variable.value.map({ ShellVariables.resolved($0) }), !value.contains("$") else {
                return (variable.name, nil)
            }
            return (variable.name, value)
        }
        command = Self.words(node["entrypoint"])
        arguments = Self.words(node["command"])
        user = node["user"]?.text.flatMap { Int($0.prefix { $0 != ":" }) }
        let limit = node["mem_limit"]?.text ?? node[path: "deploy", "resources", "limits", "memory"]?.text
        memoryLimit = limit.flatMap(Self.bytes)
        healthPath = node[path: "healthcheck", "test"].flatMap { Self.path(in: Self.words($0)) }
    }

    /// `8080`, `53/udp`, each once; those that a probe can ask stand first.
    private static func ports(_ texts: [String]) -> [Port] {
        var ports: [Port] = []
        for text in texts {
            let parts = text.split(separator: "/")
            guard let number = parts.first.flatMap({ Int($0) }), (1...65_535).contains(number) else { continue }
            let port = Port(number: number, networkProtocol: parts.dropFirst().first?.uppercased() ?? "TCP")
            if !ports.contains(port) { ports.append(port) }
        }
        return ports.filter { $0.networkProtocol == "TCP" } + ports.filter { $0.networkProtocol != "TCP" }
    }

    private static func words(_ node: DocumentNode?) -> [String] {
        guard let node else { return [] }
        guard let text = node.text else { return node.elements.compactMap(\.text) }
        return ShellScript(text, line: 1).commands.flatMap(\.words).map(\.text)
    }

    /// The path of the address that a check asks: `/healthz` of `curl -f http://localhost:8080/healthz || exit 1`.
    private static func path(in words: [String]) -> String? {
        let text = words.joined(separator: " ")
        for scheme in ["http://localhost", "http://127.0.0.1"] {
            guard
                let address = text.split(separator: scheme, maxSplits: 1, omittingEmptySubsequences: false).dropFirst()
                    .first
            else { continue }
            let path = address.drop { $0 != "/" && !$0.isWhitespace }.prefix {
                !$0.isWhitespace && $0 != "\"" && $0 != "'"
            }
            return path.hasPrefix("/") ? String(path) : "/"
        }
        return nil
    }

    /// `512m`, `1g`, `256MB` as compose reads them: powers of 1,024.
    private static func bytes(_ text: String) -> Double? {
        let digits = text.prefix { $0.isNumber || $0 == "." }
        let factors: [Character: Double] = ["b": 1, "k": 1_024, "m": 1_048_576, "g": 1_073_741_824]
        let unit = text.dropFirst(digits.count).lowercased().first ?? "b"
        guard let number = Double(digits), let factor = factors[unit], number * factor < 1e15 else { return nil }
        return number * factor
    }
}
