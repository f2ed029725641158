import AgentRuntime
import AnalysisKit
import JSON

/// Finds the Compose services, or else the Dockerfiles, that manifests can be generated for.
struct ApplicationSearch {
    private(set) var found: [Application] = []
    /// Why the other programs get no manifests.
    private(set) var notes: [String] = []
    /// The coverage of the files that `found` comes from.
    private(set) var lint: Lint
    private let sources: Sources

    init(_ sources: Sources) throws(AgentError) {
        self.sources = sources
        let compose = try ComposeFile.read(sources)
        let docker = try Dockerfile.read(sources)
        lint = compose.lint
        let files = compose.files.filter { !$0.isForDevelopment }
        try addServices(of: files, dockerfiles: docker.files)
        // A Dockerfile alone lacks the volumes and settings that a Compose file gives its program.
        let hasOnlyDataStores = files.flatMap(\.services).allSatisfy { service in
            !service.isBuilt && service.image.map(ManifestRefusal.isDataStore) == true
        }
        guard hasOnlyDataStores else { return }
        lint = docker.lint
        try addDockerfiles(docker.files)
    }

    private mutating func addServices(of files: [ComposeFile], dockerfiles: [Dockerfile]) throws(AgentError) {
        func key(_ service: ComposeFile.Service, _ file: ComposeFile) -> String {
            file.file.path.split(separator: "/").dropLast().joined(separator: "/") + "/" + service.name
        }
        var definitions: [String: Int] = [:]
        for file in files {
            for service in file.services { definitions[key(service, file), default: 0] += 1 }
        }
        let builds = files.flatMap { file in file.services.filter { $0.image == nil }.compactMap(file.dockerfilePath) }
        let image = publishedImage(builds: Set(builds).count)
        for file in files {
            for service in file.services {
                try sources.interrupt.check()
                guard let count = definitions.removeValue(forKey: key(service, file)) else { continue }
                let path = file.dockerfilePath(of: service)
                let dockerfile = dockerfiles.first { $0.file.path == path }
                do throws(ManifestRefusal) {
                    guard count == 1 else {
                        throw ManifestRefusal(reason: "\(count) files define it; merge them with docker compose config")
                    }
                    try add(Application(service, of: file, dockerfile: dockerfile, image: image))
                } catch {
                    notes.append(error.note(for: service.name))
                }
            }
        }
    }

    private mutating func addDockerfiles(_ all: [Dockerfile]) throws(AgentError) {
        let prefix = sources.tree.rootPrefix
        let shipped = all.filter { dockerfile in
            let path = String(dockerfile.file.path.dropFirst(prefix.count))
            let isForDevelopment = path.contains(".devcontainer/") || ComposeFile.isForDevelopment(path)
            return !dockerfile.stages.isEmpty && !dockerfile.file.isTest && !isForDevelopment
        }
        let names = ProjectNames(sources)
        let image = publishedImage(builds: shipped.count)
        let imageName = image.map { String(ImageReference($0).repository) }
        let port = sources.arguments["port"]?.integerValue.map { Int(clamping: $0) }
        for dockerfile in shipped {
            try sources.interrupt.check()
            let name = imageName ?? names.name(of: dockerfile.file, isQualified: shipped.count > 1)
            do throws(ManifestRefusal) {
                try add(Application(dockerfile, name: name, image: image, port: port))
            } catch {
                notes.append(error.note(for: dockerfile.file.path))
            }
        }
    }

    /// The `image` parameter, unless it could mean several images.
    private mutating func publishedImage(builds: Int) -> String? {
        guard let image = sources.arguments["image"]?.stringValue else { return nil }
        guard builds > 1 else { return image }
        notes.append("parameters.image was not used: the target builds \(builds) images. Target one Dockerfile.")
        return nil
    }

    private mutating func add(_ application: Application) throws(ManifestRefusal) {
        let pod = application.deployment[path: "spec", "template", "spec"] ?? [:]
        try ManifestRefusal.check(pod: pod, named: application.name)
        found.append(application)
    }
}
