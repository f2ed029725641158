import ArgumentParser
import Egress
import FoundationEssentials
import Glibc
import JSON
import Node

extension TaskCommand {
    struct Files: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Save the directory of a task's agent.",
            discussion: """
                The files are not redacted. It needs the rights to control the task and to work on its queue, and is \
                audited. The agent has written them, so do not run them on trust.
                """)
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String
        @Option(
            help: ArgumentHelp("Save it as this checkpoint has left it (default: the newest).", valueName: "checkpoint")
        )
        var at: String?
        @Option(help: "The step, in a plan of several.") var step: String?
        @Option(help: ArgumentHelp("A directory that is empty or does not exist.", valueName: "directory"))
        var to: String

        func run() async throws {
            let manager = FileManager.default
            guard !manager.fileExists(atPath: to) || (try? manager.contentsOfDirectory(atPath: to))?.isEmpty == true
            else {
                throw CommandFailure(code: .failed, message: "\(to) is not an empty directory: choose another path")
            }
            let client = try options.client()
            let route = "/api/v1/tasks/\(id.percentEncoded)/directory"
            let stepQuery = step.map { "step=\($0.percentEncoded)" }
            let query = [stepQuery, at.map { "at=\($0.percentEncoded)" }].compactMap(\.self).joined(separator: "&")
            let listed = try await client.request(.get, "\(route)?\(query)").body
            let packs = (listed["packs"]?.arrayValue ?? []).compactMap(FileReference.init)

            let target = URL(filePath: to).absoluteURL.standardized.path
            try CommandFailure.reporting { try UserDirectory.create(target) }
            // The packs can be gigabytes, for which the temporary directory may have no space.
            let work = "\(target)/.amas-\(UUID().uuidString)"
            try CommandFailure.reporting { try UserDirectory.create(work) }
            defer { try? manager.removeItem(atPath: work) }
            var paths: [String] = []
            for (number, pack) in packs.enumerated() {
                let address = "\(route)/\(pack.id)?\(stepQuery ?? "")"
                paths.append(
                    try await client.save(file: pack.id, route: address, sha256: pack.sha256) { _ in "\(work)/\(number)"
                    })
            }
            let count = try DirectoryPacks.unpack(paths, to: target)
            let origin = listed["checkpoint"]?.stringValue.map { " from the checkpoint \($0)" } ?? ""
            Terminal.error("wrote \(count) \(count == 1 ? "entry" : "entries") to \(to)\(origin)")
        }
    }
}
