import AnalysisKit

extension Application {
    /// Compose settings that a program depends on and that the generated manifests cannot express.
    private static let untranslatedKeys = [
        "volumes_from", "env_file", "secrets", "configs", "devices", "network_mode", "extends", "privileged", "cap_add",
    ]
    private static let portsPerRange = 32

    /// - Parameter image: the published image; nil for a placeholder.
    init(_ dockerfile: Dockerfile, name: String?, image: String?, port: Int?) throws(ManifestRefusal) {
        let plainName = Self.name(from: name ?? "")
        self.init(
            name: plainName, image: image ?? Self.placeholderImage(plainName), origin: dockerfile.file.path,
            isBuilt: image == nil)
        try read(dockerfile, knownPorts: port.map { ["\($0)"] } ?? [])
        guard name != nil else { throw ManifestRefusal(reason: "the project's name is unknown; set parameters.image") }
        guard !ports.isEmpty else { throw ManifestRefusal(reason: "it exposes no port; set parameters.port") }
    }

    /// - Parameter dockerfile: the one that the service is built from, if the target has it.
    init(
        _ service: ComposeFile.Service, of compose: ComposeFile, dockerfile: Dockerfile?, image: String?
    ) throws(ManifestRefusal) {
        try Self.checkTranslatable(service, of: compose)
        let name = Self.name(from: service.name)
        self.init(
            name: name, image: service.image?.text ?? image ?? Self.placeholderImage(name),
            origin: "\(compose.file.path), service \(service.name)", isBuilt: service.image == nil && image == nil)
        let node = service.node
        let entries = (node["ports"]?.elements ?? []) + (node["expose"]?.elements ?? [])
        let declared = entries.map { entry -> String in
            let text = entry.text ?? "\(entry["target"]?.text ?? "")/\(entry["protocol"]?.text ?? "tcp")"
            return String(ShellVariables.resolved(text).split(separator: ":").last ?? "")
        }
        ports = try Self.ports(declared)
        if let dockerfile { try read(dockerfile, knownPorts: declared) }
        isPublic = !service.ports.isEmpty
        environment = service.environment.map { variable in
            guard let value = variable.value.map({ ShellVariables.resolved($0) }), !value.contains("$") else {
                return (variable.name, nil)
            }
            return (variable.name, value)
        }
        command = Self.words(node["entrypoint"])
        arguments = Self.words(node["command"])
        user = node["user"]?.text.flatMap { Int($0.prefix { $0 != ":" }) } ?? user
        let limit = node["mem_limit"]?.text ?? node[path: "deploy", "resources", "limits", "memory"]?.text
        memoryLimit = limit.flatMap(Self.bytes)
        healthPath = node[path: "healthcheck", "test"].flatMap { Self.path(in: Self.words($0)) } ?? healthPath
    }

    /// The reserved domain keeps a cluster from pulling an unrelated public image of the same name.
    private static func placeholderImage(_ name: String) -> String { "registry.example/\(name):1.0.0" }

    private static func checkTranslatable(_ service: ComposeFile.Service, of compose: ComposeFile) throws(ManifestRefusal) {
        let data = service.mounts.filter { !$0.isOfHost }.map(\.target)
        guard data.isEmpty else { throw .storage(at: data) }
        if let mount = service.mounts.first {
            throw ManifestRefusal(reason: "it keeps data or reads files on the host, mounted at \(mount.target)")
        }
        if let image = service.image { try ManifestRefusal.check(image: image) }
        var keys = untranslatedKeys.filter { service.node[$0] != nil && service.node[$0]?.bool != false }
        if service.node["tmpfs"]?.textElements.contains(where: { $0 != "/tmp" }) == true { keys.append("tmpfs") }
        guard keys.isEmpty else { throw ManifestRefusal(reason: "it would lose its \(keys.joined(separator: ", "))") }
        guard service.image.map({ !$0.hasVariable }) ?? service.isBuilt else {
            throw ManifestRefusal(reason: "its image is missing, or set by a variable without a default")
        }
        guard !compose.finishing.contains(service.name) else {
            throw ManifestRefusal(reason: "it runs to completion, so it needs a Job")
        }
    }

    /// - Parameter knownPorts: these come first, and replace exposed ports whose variables have no default.
    private mutating func read(_ dockerfile: Dockerfile, knownPorts: [String]) throws(ManifestRefusal) {
        let volumes = dockerfile.resolvedWords(of: "VOLUME").filter { $0 != "/tmp" }
        guard volumes.isEmpty else { throw .storage(at: volumes) }
        if let base = dockerfile.finalStages.first { try ManifestRefusal.check(image: base.image) }
        try ManifestRefusal.check(settings: dockerfile.resolvedWords(of: "ENV"))
        let exposed = dockerfile.resolvedWords(of: "EXPOSE").filter { knownPorts.isEmpty || !$0.contains("$") }
        ports = try Self.ports(knownPorts + exposed)
        user = dockerfile.resolvedWords(of: "USER").last.flatMap { Int($0.prefix { $0 != ":" }) }
        healthPath = dockerfile.last("HEALTHCHECK").flatMap { Self.path(in: $0.words.map(\.text)) }
    }

    /// Reads `8080`, `53/udp` and `7000-7002`. TCP ports come first, because the probes use the first port.
    private static func ports(_ texts: [String]) throws(ManifestRefusal) -> [Port] {
        var ports: [Port] = []
        for text in texts.flatMap({ $0.split(separator: " ") }) {
            let parts = text.split(separator: "/")
            let bounds = (parts.first ?? "").split(separator: "-").map { Int($0) ?? 0 }
            guard let low = bounds.first, let high = bounds.last, 0 < low, low <= high, high <= 65_535 else {
                throw ManifestRefusal(reason: "its port \(text) is not a port number, or has no default")
            }
            guard high - low < portsPerRange else {
                throw ManifestRefusal(reason: "its range \(text) has more than \(portsPerRange) ports")
            }
            for number in low...high {
                let port = Port(number: number, networkProtocol: parts.dropFirst().first?.uppercased() ?? "TCP")
                if !ports.contains(port) { ports.append(port) }
            }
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
