import AnalysisKit

/// A program to be run in a cluster: what its Dockerfile or its compose service says about it.
struct Application {
    var name: String
    var image: String
    /// On which it listens; each once.
    var ports: [Port] = []
    /// Values for variables; nil for what comes from whoever deploys it.
    var environment: [(name: String, value: String?)] = []
    var command: [String] = []
    var arguments: [String] = []
    /// Where it answers 200 while it is well.
    var healthPath: String?
    /// The number of its user; nil where that is not known.
    var user: Int?
    /// In bytes.
    var memoryLimit: Double?
    /// Others than its neighbours may connect.
    var isPublic = true
    /// For people: `service web of compose.yaml`.
    var origin: String
    /// The image is built here, so that its name is a proposal.
    var isBuilt = false

    struct Port: Hashable {
        var number: Int
        var networkProtocol = "TCP"
    }

    /// A name as Kubernetes allows it: small letters, digits and hyphens, at most 63.
    static func name(from text: String) -> String {
        let plain = text.lowercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" }
        let trimmed = plain.drop { !$0.isLetter }.prefix(50)
        let name = String(trimmed).split(separator: "-").joined(separator: "-")
        return name.isEmpty ? "app" : name
    }

    /// A Deployment that says what is known and no more; `ManifestSet` completes it.
    var deployment: DocumentNode {
        var container: DocumentNode = ["name": DocumentNode(name), "image": DocumentNode(image)]
        if !command.isEmpty { container.set("command", to: DocumentNode(.sequence(command.map { DocumentNode($0) }))) }
        if !arguments.isEmpty { container.set("args", to: DocumentNode(.sequence(arguments.map { DocumentNode($0) }))) }
        if !ports.isEmpty {
            let nodes = ports.enumerated().map { place, port -> DocumentNode in
                var node: DocumentNode = [
                    "name": DocumentNode(place == 0 ? "main" : "\(port.networkProtocol.lowercased())-\(port.number)"),
                    "containerPort": DocumentNode(port.number),
                ]
                if port.networkProtocol != "TCP" { node.set("protocol", to: DocumentNode(port.networkProtocol)) }
                return node
            }
            container.set("ports", to: DocumentNode(.sequence(nodes)))
        }
        if !environment.isEmpty { container.set("env", to: DocumentNode(.sequence(environment.map(variable)))) }
        if let memoryLimit {
            let amount = "\(max(16, Int(memoryLimit / 1_048_576)))Mi"
            container.set("resources", to: ["limits": ["memory": DocumentNode(amount)]])
        }
        if let healthPath, !ports.isEmpty {
            container.set("readinessProbe", to: ["httpGet": ["path": DocumentNode(healthPath), "port": "main"]])
        }
        var pod: DocumentNode = ["containers": [container]]
        if let user, user > 0 { pod.set("securityContext", to: ["runAsUser": DocumentNode(user)]) }
        let labels: DocumentNode = ["app.kubernetes.io/name": DocumentNode(name)]
        return [
            "apiVersion": "apps/v1", "kind": "Deployment",
            "metadata": ["name": DocumentNode(name), "labels": labels],
            "spec": ["selector": ["matchLabels": labels], "template": ["metadata": ["labels": labels], "spec": pod]],
        ]
    }

    private func variable(_ variable: (name: String, value: String?)) -> DocumentNode {
        guard let value = variable.value else { return ManifestSet.secretReference(variable.name, of: name) }
        return ["name": DocumentNode(variable.name), "value": DocumentNode(value)]
    }
}
