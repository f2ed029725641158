import APICore
import CoreFoundation
import Glibc
import Node
import RaftServer
import TextEncoding

/// What the configuration of a node, its files and its machine tell.
struct NodeCheckup {
    private static let shortestKeyBytes = 20
    private static let leastFreeBytes: UInt64 = 2 << 30
    /// What a busy node takes, with the processes of its tools.
    private static let leastMemoryBytes: UInt64 = 512 << 20
    private static let leastOpenFiles: UInt64 = 4_096

    let configuration: NodeConfiguration
    /// The YAML file; nil if all came from elsewhere.
    let file: String?
    /// Seconds since 1970.
    let now: Int

    var findings: [Finding] { files + key + listeners + reach + certificates + store + machine }

    // MARK: Secrets

    private var files: [Finding] {
        // The connection string of PostgreSQL has its password.
        let settings = configuration.postgres == nil ? [] : [file].compactMap(\.self)
        let exposed = (configuration.secretFiles + settings + [configuration.dataFolder]).filter(Self.isOpenToOthers)
            .map { path in
                Finding(
                    subject: path, problem: "readable by other users on this machine",
                    advice: "chmod go-rwx '\(path)'; if it may have leaked, rotate the secrets in it")
            }
        let first = "\(configuration.dataFolder)/\(FirstAdministrator.fileName)"
        guard access(first, F_OK) == 0 else { return exposed }
        return exposed + [
            Finding(
                subject: first, problem: "the initial admin password is still stored in this file",
                advice: "amas users change admin --password, then remove the file")
        ]
    }

    /// A user's private group, which has the user's number, is no other: through it Kubernetes hands over secrets and volumes.
    private static func isOpenToOthers(_ path: String) -> Bool {
        var status = stat()
        guard stat(path, &status) == 0 else { return false }
        let isOwnGroup = status.st_gid == getegid() && getegid() == geteuid()
        return status.st_mode & (isOwnGroup ? 0o007 : 0o077) != 0
    }

    private var key: [Finding] {
        let bytes = (try? InputFile.text(configuration.apiKeyFile))?.trimmed.utf8.count ?? 0
        guard bytes < Self.shortestKeyBytes else { return [] }
        return [
            Finding(
                subject: "http.api_key_file", problem: "the API key is only \(bytes) bytes long and can be guessed",
                advice: "use a random key of at least \(Self.shortestKeyBytes) bytes, the same on every node")
        ]
    }

    // MARK: The network

    private var listeners: [Finding] {
        var findings: [Finding] = []
        let addresses: [(key: String, address: PeerAddress?)] = [
            ("http.listen", configuration.httpListen), ("http.admin_listen", configuration.http.administration),
        ]
        for (key, address) in addresses {
            guard let address, configuration.http.tls == nil, !Self.isLoopback(address) else { continue }
            findings.append(
                Finding(
                    subject: key,
                    problem: "\(address) accepts remote connections without TLS: credentials can be intercepted",
                    advice: "set http.tls.certificate and http.tls.key, or listen on 127.0.0.1 behind a proxy with TLS")
            )
        }
        if configuration.peerTLS == nil, !Self.isLoopback(configuration.peerListen) {
            findings.append(
                Finding(
                    subject: "cluster.insecure",
                    problem: "any host that reaches \(configuration.peerListen) can act as a member",
                    advice: "create certificates with amas certs, and remove the setting"))
        }
        return findings
    }

    private static func isLoopback(_ address: PeerAddress) -> Bool {
        address.host == "localhost" || address.host == "::1" || address.host.hasPrefix("127.")
    }

    /// What users can reach through agents.
    private var reach: [Finding] {
        var findings: [Finding] = []
        if !configuration.allowPrivateRanges.isEmpty {
            findings.append(
                Finding(
                    subject: "egress.allow_private",
                    problem: "tasks can reach \(configuration.allowPrivateRanges.joined(separator: ", "))",
                    advice: "remove the ranges that no task needs, or list the hosts in egress.allow_hosts"))
        }
        if configuration.integrations.allowsSecretFiles, !configuration.workspaceRoots.isEmpty {
            findings.append(
                Finding(
                    subject: "integrations.allow_secret_files",
                    problem: "any task can sign test webhooks with any file in the workspace (parameters.secret_file)",
                    advice: "set it to false, and keep webhook secrets in integrations"))
        }
        if configuration.allowsHTTP {
            findings.append(
                Finding(
                    subject: "egress.allow_http",
                    problem: "plain HTTP requests of tasks can be intercepted and modified",
                    advice: "remove the setting unless internal services need it"))
        }
        return findings
    }

    private var certificates: [Finding] {
        guard let path = configuration.peerTLS?.certificate else { return [] }
        guard let end = (try? Certificate.read(path))?.map(\.validUntil).min() else { return [] }
        let days = (end - now) / 86_400
        guard days < CertificateReport.warningDays else { return [] }
        return [
            Finding(
                subject: path,
                problem: end <= now ? "the certificate has expired" : "the certificate expires in \(days) days",
                advice: "amas certs node --force, then send the node SIGHUP")
        ]
    }

    // MARK: The machine

    private var store: [Finding] {
        guard configuration.postgres == nil else { return [] }
        return [
            Finding(
                subject: "postgres.url",
                problem: """
                    without PostgreSQL, tasks stay in memory, new tasks are rejected at the admission limit, and the \
                    audit chain loses its oldest records
                    """,
                advice: "set it to the same database on every node")
        ]
    }

    private var machine: [Finding] {
        var findings: [Finding] = []
        var disk = statvfs()
        if statvfs(configuration.dataFolder, &disk) == 0 {
            let free = UInt64(disk.f_bavail) * UInt64(disk.f_frsize)
            if free < Self.leastFreeBytes {
                findings.append(
                    Finding(
                        subject: configuration.dataFolder, problem: "only \(free >> 20) MiB of disk space is free",
                        advice: "free up space: a node with a full disk accepts no tasks"))
            }
        }
        if let memory = Self.memoryBytes, memory < Self.leastMemoryBytes {
            findings.append(
                Finding(
                    subject: "memory", problem: "the memory limit is \(memory >> 20) MiB",
                    advice: "give the node \(Self.leastMemoryBytes >> 20) MiB, or lower executor.tool_threads"))
        }
        var files = rlimit()
        if getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &files) == 0, files.rlim_max < Self.leastOpenFiles {
            findings.append(
                Finding(
                    subject: "open files",
                    problem: "the limit is \(files.rlim_max) file descriptors, and each client uses one",
                    advice: "raise the hard limit (ulimit -Hn, LimitNOFILE)"))
        }
        return findings
    }

    /// What the control group allows, or the machine has.
    private static var memoryBytes: UInt64? {
        let limit = try? InputFile.text("/sys/fs/cgroup/memory.max")
        if let limit = limit.flatMap({ UInt64($0.trimmed) }) { return limit }
        let pages = sysconf(Int32(_SC_PHYS_PAGES))
        return pages > 0 ? UInt64(pages) * UInt64(sysconf(Int32(_SC_PAGESIZE))) : nil
    }
}
