import ArgumentParser

/// An application in `docs/examples`, which `amas new --template` copies unchanged.
enum ExampleApplication: String, AgentTemplate, ExpressibleByArgument, CaseIterable {
    case agent, chat, coding

    var documents: [TaskArtifacts.Document] {
        ProjectFiles.documents(in: "docs/examples/\(rawValue)")
    }

    func instructions(directory: String) -> String {
        """
        Created \(documents.map(\.name).joined(separator: ", ")) in \(directory).

          cd \(directory.shellQuoted)
          cat README.md   # how to install, test and run it
        """
    }
}
