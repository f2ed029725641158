import AgentRuntime
import AnalysisKit

/// A compose file: services that run together on one machine.
struct ComposeFile {
    struct Service {
        var name: String
        /// Of the name.
        var line: Int
        var node: DocumentNode

        /// Nil where it is built here and has no other name.
        var image: ImageReference? { node["image"]?.text.map { ImageReference(ShellVariables.resolved($0)) } }
        var isBuilt: Bool { node["build"] != nil }

        /// Names, values and the lines on which they stand; nil for a value that is taken from outside.
        var environment: [(name: String, value: String?, line: Int)] {
            guard let list = node["environment"] else { return [] }
            var variables: [(name: String, value: String?, line: Int)] = []
            for member in list.members { variables.append((member.name, member.value.text, member.line)) }
            for element in list.elements {
                guard let text = element.text else { continue }
                if let (name, value) = text.halves(at: "=") {
                    variables.append((name, value, element.line))
                } else {
                    variables.append((text, nil, element.line))
                }
            }
            return variables
        }

        var mounts: [ComposeMount] { node["volumes"]?.elements.compactMap(ComposeMount.init) ?? [] }
        var mountsWorkingCopy: Bool { mounts.contains { [".", "./"].contains($0.source) } }
        var ports: [ComposePort] { node["ports"]?.elements.compactMap(ComposePort.init) ?? [] }

        /// Services that must start first, by name, with the condition for each.
        var dependencies: [(name: String, condition: String, line: Int)] {
            guard let list = node["depends_on"] else { return [] }
            var services: [(name: String, condition: String, line: Int)] = []
            for member in list.members {
                services.append((member.name, member.value["condition"]?.text ?? "", member.line))
            }
            for element in list.elements { services.append((element.text ?? "", "", element.line)) }
            return services
        }
    }

    let file: SourceFile
    let node: DocumentNode
    let services: [Service]
    /// Services that others wait for until they are done.
    let finishing: Set<String>
    /// The names that are declared at the top level, by kind: `volumes`, `networks`, …
    let declared: [String: Set<String>]

    /// Nil for a document that is none.
    init?(_ file: SourceFile, _ node: DocumentNode) {
        guard let services = node["services"], !services.members.isEmpty, node["apiVersion"] == nil,
            node["jobs"] == nil,
            services.members.allSatisfy({ !$0.value.members.isEmpty }),
            Self.hasUsualName(file)
                || services.members.contains(where: { $0.value["image"] != nil || $0.value["build"] != nil })
        else { return nil }
        self.file = file
        self.node = node
        self.services = services.members.map { Service(name: $0.name, line: $0.line, node: $0.value) }
        let awaited = self.services.flatMap(\.dependencies).filter { $0.condition == "service_completed_successfully" }
        finishing = Set(awaited.map(\.name))
        let kinds = ["volumes", "networks", "secrets", "configs"]
        declared = Dictionary(uniqueKeysWithValues: kinds.map { ($0, Set((node[$0]?.members ?? []).map(\.name))) })
    }

    private static func hasUsualName(_ file: SourceFile) -> Bool {
        let name = file.path.split(separator: "/").last ?? ""
        return name.hasPrefix("docker-compose") || name.hasPrefix("compose.")
    }

    /// True for the file that is used when none is named; others are laid over it and may refer to what it declares.
    var isMain: Bool {
        let name = file.path.split(separator: "/").last ?? ""
        let usual = ["docker-compose.yml", "docker-compose.yaml", "compose.yml", "compose.yaml"]
        return usual.contains { $0 == name } && node["include"] == nil
    }

    /// Made for a developer's machine or a test, where a simple password and a lost container harm nobody.
    var isForDevelopment: Bool {
        let parts: [String] = file.path.split(separator: "/").map(String.init)
        // The first directory is usually the project's, whatever it is called.
        let words = parts.dropLast().dropFirst().suffix(2).flatMap { $0.lowercased().split { !$0.isLetter } }
        return file.isTest || parts.contains(".devcontainer") || Self.isForDevelopment(parts.last ?? "")
            || words.contains { ["dev", "development", "test", "tests"].contains($0) }
    }

    /// Whether it runs the sources from the working copy, or only the servers that a program on the host needs.
    var servesWorkingCopy: Bool {
        guard !file.path.split(separator: "/").suffix(2).contains(where: { $0.hasPrefix("prod") || $0.contains(".prod") })
        else { return false }
        let servers: [String] = [
            "postgres", "postgis", "mysql", "mariadb", "mssql", "mongo", "redis", "valkey", "memcached", "rabbitmq",
            "kafka", "zookeeper", "elasticsearch", "opensearch", "minio", "ldap", "mailhog", "mailpit", "adminer",
        ]
        return services.contains { $0.isBuilt && $0.mountsWorkingCopy }
            || services.allSatisfy { service in
                !service.isBuilt && servers.contains { service.image?.name.contains($0) == true }
            }
    }

    /// The Dockerfiles of its services, other than a default one that is probably built for releases too.
    var ownDockerfiles: [String] {
        services.compactMap { service in
            guard let build = service.node["build"] else { return nil }
            let context: String = build.text ?? build["context"]?.text ?? "."
            let name: String = build["dockerfile"]?.text ?? "Dockerfile"
            // A context below the mounted working copy holds only the environment to run it in.
            let isEnvironment: Bool = service.mountsWorkingCopy && context.contains(where: \.isLetter)
            guard !name.contains("prod"), isEnvironment || !["Dockerfile", "./Dockerfile"].contains(name) else { return nil }
            return dockerfilePath(of: service)
        }
    }

    /// The path of the Dockerfile that a service is built from.
    func dockerfilePath(of service: Service) -> String? {
        guard let build = service.node["build"] else { return nil }
        let context = build.text ?? build["context"]?.text ?? "."
        let name = build["dockerfile"]?.text ?? "Dockerfile"
        var parts = Array(file.path.split(separator: "/", omittingEmptySubsequences: false).dropLast())
        for part in "\(context)/\(name)".split(separator: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        return parts.joined(separator: "/")
    }

    /// `compose.dev.yaml`, `integration-tests`
    static func isForDevelopment(_ name: String) -> Bool {
        let words: Set<Substring> = ["dev", "development", "test", "tests", "local", "ci", "override"]
        return !words.isDisjoint(with: name.lowercased().split { !$0.isLetter })
    }

    /// The compose files among the sources.
    static func read(_ sources: Sources) throws(AgentError) -> (files: [ComposeFile], lint: Lint) {
        let documents = try DocumentFiles(sources) {
            hasUsualName($0) || ByteSearch.contains("services:", in: $0.bytes)
        }
        var (files, lint): ([ComposeFile], Lint) = ([], Lint())
        lint.notes = documents.lint.notes
        for opened in documents.opened {
            let found = opened.documents.compactMap { ComposeFile(opened.file, $0) }
            guard !found.isEmpty else { continue }
            files += found
            lint.countRead(opened.file)
        }
        // What cannot be parsed is a compose file if it is called one.
        for remark in documents.lint.remarks where hasUsualName(remark.file) {
            lint.remarks.append(remark)
            lint.countMalformed(remark)
        }
        return (files, lint)
    }
}
