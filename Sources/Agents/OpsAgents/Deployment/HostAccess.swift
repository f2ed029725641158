/// What gives a container power over the machine that runs it, by the names that every runtime uses.
enum HostAccess {
    /// Sockets by which the runtime is told what to run: whoever has one is root on the machine, read-only or not.
    static func isRuntimeSocket(_ path: String) -> Bool {
        ["docker.sock", "containerd.sock", "crio.sock", "podman.sock"].contains { path.hasSuffix($0) }
    }

    /// Images whose purpose is to observe or manage the host.
    static func isHostTool(_ image: ImageReference) -> Bool {
        ["node-exporter", "cadvisor", "portainer", "watchtower", "netdata", "socket-proxy"].contains { image.name.contains($0) }
    }

    private static let sensitive: Set<String> = [
        "/", "/boot", "/dev", "/etc", "/lib", "/proc", "/root", "/sys", "/usr", "/var", "/var/run", "/run",
        "/var/lib/docker", "/var/lib/kubelet", "/var/lib/containerd", "/etc/kubernetes", "/home", "/var/lib",
    ]

    /// Folders that hold the machine's own programs, settings or devices.
    static func isSensitive(_ path: String) -> Bool {
        let plain = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
        return sensitive.contains(plain)
    }

    private static let capabilities: Set<String> = [
        "ALL", "SYS_ADMIN", "SYS_MODULE", "SYS_PTRACE", "SYS_RAWIO", "SYS_BOOT", "DAC_READ_SEARCH", "NET_ADMIN", "BPF",
        "PERFMON", "SYSLOG", "MAC_ADMIN",
    ]

    /// Capabilities that lead out of the container, or to other people's traffic.
    static func isDangerous(capability: String, onHostNetwork: Bool) -> Bool {
        let name = capability.uppercased()
        // Otherwise it only configures the container's own network.
        guard onHostNetwork || !name.hasSuffix("NET_ADMIN") else { return false }
        return capabilities.contains(name.hasPrefix("CAP_") ? String(name.dropFirst(4)) : name)
    }
}
