import AnalysisKit

extension ComposeLint {
    private static let movingImage = DeploymentRule(
        "compose.moving-image", .reliability, .medium, "Unpinned image",
        "Without a fixed tag or digest the next pull may start another version, which cannot be undone by name.",
        fix: "Name a version of the image.")
    private static let noRestart = DeploymentRule(
        "compose.no-restart", .reliability, .low, "No restart policy",
        "It does not come back after a crash, nor after the machine has started again.",
        fix: "Set restart: unless-stopped.")
    private static let noMemoryLimit = DeploymentRule(
        "compose.no-memory-limit", .reliability, .low, "No memory limit",
        "If the service exhausts memory, the kernel kills another process.",
        fix: "Set mem_limit or deploy.resources.limits.memory.")
    private static let unknownReference = DeploymentRule(
        "compose.unknown-reference", .reliability, .high, "A name that is declared nowhere",
        "Compose refuses the whole file.", fix: "Declare it at the top level, or correct the name.")
    private static let noHealthcheck = DeploymentRule(
        "compose.no-healthcheck", .reliability, .medium, "Waits for a service without a health check",
        "Unless the image brings a check of its own, what waits for this service never starts.",
        fix: "Add a healthcheck to the service that is waited for.", certainty: .possible)
    private static let takenPort = DeploymentRule(
        "compose.taken-port", .reliability, .high, "A port published twice",
        "The second of the two services does not start.", fix: "Give each service a port of its own.")

    mutating func checkOperation(of service: ComposeFile.Service) {
        let node = service.node
        if !service.isBuilt, let image = service.image, image.isMoving {
            // A variable lets the user choose the version.
            let isChosen = compose.isForDevelopment || node["image"]?.text?.contains("${") == true
            if !isChosen { add(Self.movingImage, line: node.line(of: "image"), image: image) }
        }
        // What runs once, or only when it is asked for, needs neither. Settings of `extends` stand elsewhere.
        guard !compose.isForDevelopment, !runsOnce(service), node["profiles"] == nil, node["extends"] == nil,
            compose.isMain || node["image"] != nil || service.isBuilt
        else { return }
        if node["restart"] == nil, node[path: "deploy", "restart_policy"] == nil, node[path: "deploy", "mode"] == nil {
            add(Self.noRestart, line: service.line)
        }
        // Most files leave memory to the host. A missing limit is an oversight where other services have one.
        if !Self.limitsMemory(service), compose.services.contains(where: Self.limitsMemory) {
            add(Self.noMemoryLimit, line: service.line)
        }
    }

    private static func limitsMemory(_ service: ComposeFile.Service) -> Bool {
        service.node["mem_limit"] != nil || service.node[path: "deploy", "resources", "limits", "memory"] != nil
    }

    private func runsOnce(_ service: ComposeFile.Service) -> Bool {
        ["no", "false", "on-failure"].contains(service.node["restart"]?.text ?? "")
            || ComposeFile.isForDevelopment(service.name)
            || compose.finishing.contains(service.name)
    }

    mutating func checkReferences() {
        let services = Dictionary(compose.services.map { ($0.name, $0) }) { first, _ in first }
        for dependency in compose.services.flatMap(\.dependencies) {
            guard let service = services[dependency.name] else {
                if compose.isMain { add(Self.unknownReference, line: dependency.line) }
                continue
            }
            let isChecked = service.node["healthcheck"] != nil || service.isBuilt || !compose.isMain
            if dependency.condition == "service_healthy", !isChecked {
add(Self.noHealthcheck, line: dependency.line, image: service.image)
}
        }
        guard compose.isMain else { return }
        for service in compose.services {
            for mount in service.mounts where mount.isVolume && !declares("volumes", mount.source) {
                add(Self.unknownReference, line: mount.line)
            }
            for kind in ["networks", "secrets", "configs"] {
                guard let list = service.node[kind] else { continue }
                let named =
                    list.members.map { ($0.name, $0.line) }
                    + list.elements.compactMap { node in (node.text ?? node["source"]?.text).map { ($0, node.line) } }
                for (name, line) in named where !declares(kind, name) && !(kind == "networks" && name == "default") {
                    add(Self.unknownReference, line: line)
                }
            }
        }
    }

    private func declares(_ kind: String, _ name: String) -> Bool {
        compose.declared[kind]?.contains(name) ?? false
    }

    mutating func checkPorts() {
        struct Published: Hashable {
            var port: Int
            var networkProtocol: String
        }
        var taken: [Published: Set<String>] = [:]
        for service in compose.services where service.node["profiles"] == nil {
            for port in service.ports {
                guard let number = port.published, number > 0 else { continue }
                let published = Published(port: number, networkProtocol: port.networkProtocol)
                let others = taken[published, default: []]
                // An address of its own is free, unless somebody has taken all.
                if others.contains(port.address) || others.contains("") || (port.address.isEmpty && !others.isEmpty) {
                    add(Self.takenPort, line: port.line)
                }
                taken[published, default: []].insert(port.address)
            }
        }
    }
}
