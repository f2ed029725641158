import FoundationEssentials

/// The files of the repository that `amas new` copies into a project. `EmbedBuildInputs` selects them.
enum ProjectFiles {
    @TaskLocal static var embedded: [(path: String, base64: StaticString)] = []

    /// Returns the embedded files of a directory, whose path starts at the top of the repository.
    static func documents(in directory: String) -> [TaskArtifacts.Document] {
        embedded.filter { $0.path.hasPrefix("\(directory)/") }.map { file in
            guard let content = Data(base64Encoded: file.base64.description) else {
                preconditionFailure("the embedded file \(file.path) is not Base64")
            }
            return TaskArtifacts.Document(
                name: String(file.path.dropFirst(directory.count + 1)),
                content: String(decoding: content, as: UTF8.self))
        }
    }
}
