import ArgumentParser
import Glibc
import Node

struct FilesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "files", abstract: "Download the files of tasks and conversations.", subcommands: [Download.self])

    struct Download: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Save a file, and print its path.",
            discussion: "The file is verified against its digest. An existing file is never overwritten.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "File ID.") var fileID: String
        @Option(
            help: ArgumentHelp(
                "The path of the new file, or a directory for it (default: the current directory).", valueName: "path"))
        var to: String?

        func validate() throws {
            guard FileReference.isID(fileID) else {
                throw ValidationError("\(fileID) is not a file ID, which is file_ and 32 hexadecimal digits")
            }
        }

        func run() async throws {
            let target = to ?? "."
            let isDirectory = !target.isEmpty && access("\(target)/.", F_OK) == 0
            guard isDirectory || access(target, F_OK) != 0 else {
                throw CommandFailure(
                    code: .failed, message: "\(target) already exists: choose another path, or remove it")
            }
            let path = try await options.client().save(file: fileID) { name in
                isDirectory ? LocalFileName.unusedPath(for: name, in: target) : target
            }
            Terminal.output(path)
        }
    }
}
