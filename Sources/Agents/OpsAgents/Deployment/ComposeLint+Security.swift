import AnalysisKit

extension ComposeLint {
    private static let privileged = DeploymentRule(
        "compose.privileged", .security, .high, "A privileged container",
        "It can do on the machine whatever root can.",
        fix: "Remove privileged; name the devices or capabilities that are needed.", cwe: 250)
    private static let hostNamespace = DeploymentRule(
        "compose.host-namespace", .security, .high, "A container that shares the host's network or processes",
        "It sees and reaches what was never published to it.",
        fix: "Publish the ports and share the volumes that are needed.",
        cwe: 653)
    private static let runtimeSocket = DeploymentRule(
        "compose.runtime-socket", .security, .high, "A container with access to the runtime socket",
        "Access to this socket, even read-only, allows starting a privileged container and gives root on the host.",
        fix: "Remove the mount, or put a proxy between that allows single requests.", cwe: 250)
    private static let sensitiveMount = DeploymentRule(
        "compose.host-mount", .security, .high, "A host system directory mounted in a container",
        "The container can read or modify the host's system files.",
        fix: "Mount only the files that are needed, read-only.", cwe: 668)
    private static let capability = DeploymentRule(
        "compose.capability", .security, .high, "A capability that allows container escape",
        "With it the limits of the container can be overcome.", fix: "Remove the capability, or name a lesser one.",
        cwe: 250)
    private static let unconfined = DeploymentRule(
        "compose.unconfined", .security, .medium, "A container without the usual confinement",
        "System calls that programs do not need, but attackers do, are open to it.",
        fix: "Remove the exception, or write a profile of its own.", cwe: 693)
    private static let secret = DeploymentRule(
        "compose.secret", .security, .high, "A credential in clear text",
        "Everyone who can read the file can use it, and it stays in the version history.",
        fix: "Rotate the credential, and read it from a secret or from the environment.",
        cwe: 798, certainty: .likely)
    private static let openPort = DeploymentRule(
        "compose.open-store", .security, .medium, "A data store open to the network",
        "Published ports go around the machine's firewall: everyone who reaches the machine reaches the data store.",
        fix: "Remove the port, as the other services do not need it, or publish it on 127.0.0.1 only.", cwe: 668)

    /// Ports of data stores and brokers that trust whoever is inside the network.
    private static let stores: Set<Int> = [
        1433, 2379, 3306, 5432, 5672, 5984, 6379, 7687, 8086, 9042, 9092, 9200, 9300, 11211, 15672, 27017,
    ]

    mutating func checkAccess(of service: ComposeFile.Service) {
        let node = service.node
        let isExpected = compose.isForDevelopment || service.image.map(HostAccess.isHostTool) == true
        func report(_ rule: DeploymentRule, line: Int) { add(isExpected ? rule.with(.info) : rule, line: line) }
        if node["privileged"]?.bool ?? false { report(Self.privileged, line: node.line(of: "privileged")) }
        for name in ["network_mode", "pid", "ipc", "userns_mode", "uts", "cgroup"] where node[name]?.text == "host" {
            report(Self.hostNamespace.with(name == "network_mode" ? .medium : .high), line: node.line(of: name))
        }
        for element in node["cap_add"]?.elements ?? []
        where HostAccess.isDangerous(capability: element.text ?? "", onHostNetwork: node["network_mode"]?.text == "host") {
            report(Self.capability, line: element.line)
        }
        for element in node["security_opt"]?.elements ?? [] {
            let text = element.text?.replacing("=", with: ":") ?? ""
            if text.hasSuffix(":unconfined") || text == "label:disable" { report(Self.unconfined, line: element.line) }
        }
        for mount in service.mounts {
            if HostAccess.isRuntimeSocket(mount.source) {
                // These proxies are documented to discover their routes through the socket.
                let isProxy = ["traefik", "nginx-proxy", "docker-gen"].contains { service.image?.name.contains($0) == true }
                report(Self.runtimeSocket.with(isProxy ? .medium : .high), line: mount.line)
            } else if HostAccess.isSensitive(mount.source) {
                report(Self.sensitiveMount.with(mount.isReadOnly ? .medium : .high), line: mount.line)
            }
        }
    }

    mutating func checkSecrets(of service: ComposeFile.Service) {
        for (name, value, line) in service.environment {
            guard let value, let masked = ClearTextSecret.masked(name: name, value: ShellVariables.resolved(value))
            else {
                continue
            }
            let names = [service.name] + service.environment.filter { !ClearTextSecret.isTelling($0.name) }.compactMap(\.value)
            let isDefault = ClearTextSecret.isDefault(ShellVariables.resolved(value), names: names)
            add(Self.secret.with(compose.isForDevelopment ? .low : isDefault ? .medium : .high), line: line, masked: masked)
        }
    }

    mutating func checkExposure(of service: ComposeFile.Service) {
        guard !compose.isForDevelopment else { return }
        for port in service.ports where Self.stores.contains(port.target) && !port.isOnLoopback {
            add(Self.openPort, line: port.line)
        }
    }
}
