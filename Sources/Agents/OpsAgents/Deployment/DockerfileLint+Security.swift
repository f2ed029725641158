import AnalysisKit
import TextEncoding

extension DockerfileLint {
    private static let movingImage = DeploymentRule(
        "dockerfile.moving-image", .reliability, .medium, "Unpinned base image",
        "Without a fixed tag or digest, a later build of the same Dockerfile may use an untested image.",
        fix: "Name a version of the image, best with its digest.")
    private static let root = DeploymentRule(
        "dockerfile.root", .security, .medium, "Runs as root",
        "An attacker who compromises the program is root in the container, one kernel bug away from the host.",
        fix: "Create a user and switch to it with USER after the last step that needs root.", cwe: 250,
        certainty: .likely)
    private static let secret = DeploymentRule(
        "dockerfile.secret", .security, .high, "A credential in the image",
        "Everyone who can pull the image can read it there, also where a later layer removes it.",
        fix: "Revoke the credential; give a new one to build steps with --mount=type=secret.",
        cwe: 798, certainty: .likely)
    private static let secretArgument = DeploymentRule(
        "dockerfile.secret-argument", .security, .medium, "A credential as a build argument",
        "The values of build arguments stay in the image's history.",
        fix: "Give credentials to a build step with --mount=type=secret.", cwe: 522, certainty: .likely)
    private static let secretFile = DeploymentRule(
        "dockerfile.secret-file", .security, .high, "A file with credentials copied into the image",
        "Everyone who can pull the image can read it there.",
        fix: "Leave the file out, list it in .dockerignore, and mount it where the program runs.", cwe: 522,
        certainty: .likely)
    private static let remoteAdd = DeploymentRule(
        "dockerfile.unchecked-download", .security, .medium, "Download without a checksum",
        "Anyone who controls that URL decides what the image contains.", fix: "Add --checksum=sha256:… to ADD.",
        cwe: 494)
    private static let sshPort = DeploymentRule(
        "dockerfile.ssh", .security, .medium, "A login server in the container",
        "It is one more way in, with keys and updates of its own.",
        fix: "Leave out the SSH server; docker exec and kubectl exec open a shell.", cwe: 1327)

    /// Images whose publishers set another user than root.
    private static let unprivileged = ["nonroot", "unprivileged", "rootless", "cgr.dev/chainguard/", "bitnami"]

    mutating func checkImages() {
        for stage in dockerfile.stages
        where stage.parent == nil && stage.image.name != "scratch" && stage.image.isMoving {
            // Distroless images have no version tags.
            if !stage.image.name.contains("/distroless/") { add(Self.movingImage, line: stage.line, image: stage.image) }
        }
    }

    mutating func checkUser() {
        let stages = dockerfile.finalStages
        guard let base = stages.first, let last = stages.last, !isBuildEnvironment else { return }
        guard let user = dockerfile.last("USER") else {
            let isSafe = Self.unprivileged.contains { base.image.text.contains($0) } || base.image.text.contains("$")
            if !isSafe, Self.runsAsRoot(base.image), !dropsRoot { add(Self.root, line: last.line) }
            return
        }
        let name = user.text.trimmed.prefix { $0 != ":" }
        if name == "root" || name == "0", !dropsRoot { add(Self.root, line: user.line) }
    }

    /// Whether a base image is known to leave its program running as root. Most other publishers set a user.
    private static func runsAsRoot(_ image: ImageReference) -> Bool {
        let parts = image.name.split(separator: "/").drop { $0.contains(".") || ["docker", "library"].contains($0) }
        guard parts.count == 1, let name = parts.first else {
            return ["dotnet/", "distroless/", "nvidia/", "astral-sh/", "oven/bun", "/ubi", "openjdk", "pytorch/"]
                .contains { image.name.contains($0) }
        }
        // These servers start as root and then change the user themselves.
        let servers: Set<Substring> = [
            "postgres", "mysql", "mariadb", "mongo", "redis", "rabbitmq", "memcached", "elasticsearch", "wordpress",
            "nextcloud", "httpd", "haproxy", "ghost", "solr", "sonarqube", "kibana", "logstash", "influxdb",
        ]
        return !servers.contains(name) && !(name == "php" && ["fpm", "apache"].contains { image.tag?.contains($0) == true })
    }

    /// Whether the image builds packages or serves a developer, and so is never deployed.
    private var isBuildEnvironment: Bool {
        let directories: Set<Substring> = ["deb", "debian", "rpm", "linux"]
        let path: [Substring] = dockerfile.file.path.split(separator: "/")
        let stage: String = dockerfile.stages.last?.name ?? ""
        return ["build", "builder"].contains(stage) || ComposeFile.isForDevelopment(stage) || path.contains(".devcontainer")
            || (path.contains("packaging") && !directories.isDisjoint(with: path))
    }

    /// Programs that begin as root to set up their files, and then change the user themselves.
    private var dropsRoot: Bool {
        let start: String = ["ENTRYPOINT", "CMD"].compactMap { dockerfile.last($0)?.text }.joined(separator: " ")
        if ["apache2", "httpd", "php-fpm"].contains(where: { start.contains($0) }) { return true }
        return ["gosu", "su-exec", "setpriv", "s6-", "runuser", "chpst", "PUID"].contains { ByteSearch.contains($0, in: dockerfile.file.bytes) }
    }

    mutating func checkSecrets() {
        let final = Set(dockerfile.finalStages.map(\.line))
        for stage in dockerfile.stages {
            for instruction in stage.instructions where ["ENV", "ARG"].contains(instruction.keyword) {
                for (name, value, line) in Self.assignments(instruction) {
                    if let masked = ClearTextSecret.masked(name: name, value: value) {
                        add(Self.secret, line: line, masked: "\(instruction.keyword) \(masked)")
                    } else if instruction.keyword == "ARG", value.isEmpty, ClearTextSecret.isTelling(name),
                        final.contains(stage.line)
                    {
                        add(Self.secretArgument, line: line)
                    }
                }
            }
        }
    }

    /// `NAME=value …`, or the old `ENV NAME value`.
    private static func assignments(_ instruction: Dockerfile.Instruction) -> [(String, String, Int)] {
        let words = instruction.words
        if instruction.keyword == "ENV", let first = words.first, !first.text.contains("=") {
            return [(first.text, words.dropFirst().map(\.text).joined(separator: " "), first.line)]
        }
        return words.map { word in
            let (name, value) = word.text.halves(at: "=") ?? (word.text, "")
            return (name, value, word.line)
        }
    }

    mutating func checkFiles() {
        let secretFiles: Set<String> = [
            ".env", ".netrc", "id_rsa", "id_ed25519", "id_ecdsa", ".ssh", ".aws", ".pgpass",
        ]
        for instruction in dockerfile.stages.flatMap(\.instructions) {
            switch instruction.keyword {
            case "COPY", "ADD":
                let sources = instruction.words.map(\.text).dropLast()
                let names = sources.map { source in
                    source.hasSuffix(".aws/credentials") ? ".aws" : String(source.split(separator: "/").last ?? "")
                }
                if instruction.flag("from") == nil, names.contains(where: secretFiles.contains) {
                    add(Self.secretFile, line: instruction.line)
                }
                let isRemote = sources.contains { $0.hasPrefix("http://") || $0.hasPrefix("https://") }
                if isRemote, instruction.flag("checksum") == nil { add(Self.remoteAdd, line: instruction.line) }
            case "EXPOSE":
                if let port = instruction.words.first(where: { $0.text == "22" || $0.text == "22/tcp" }),
                    // A file named after SSH offers it on purpose.
                    !dockerfile.file.path.split(separator: "/").suffix(2).contains(where: { $0.contains("ssh") })
                {
                    add(Self.sshPort, line: port.line)
                }
            default: break
            }
        }
    }
}
