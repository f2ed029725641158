import ArgumentParser
import Egress
import JSON

struct UploadsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "uploads", abstract: "Manage your uploaded files.",
        subcommands: [List.self, Create.self, Remove.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List your uploads and the quota that they use.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().list("/api/v1/uploads", "uploads")
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            func size(_ bytes: JSONValue?) -> String { Terminal.size(Int(bytes?.integerValue ?? 0)) }
            let rows = (body["uploads"]?.arrayValue ?? []).map { upload in
                ["upload_id", "name", "expires_at"].map { TaskPrinting.plain(upload[$0]) } + [size(upload["bytes"])]
            }
            Terminal.output(Terminal.table([["UPLOAD", "NAME", "EXPIRES", "SIZE"]] + rows))
            Terminal.error("\(size(body["used_bytes"])) of \(size(body["quota_bytes"])) used")
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Upload a file or directory, and print upload:ID for a task's target or parameter.",
            discussion: "A directory is packed without the files that .gitignore excludes.")
        @Argument(help: "A file, an archive or a directory.") var path: String
        @OptionGroup var customer: CustomerOption
        @Option(help: "The team whose customer it is (default: it is yours).") var team: String?
        @OptionGroup var options: ClientOptions

        func validate() throws {
            if team != nil, customer.id == nil { throw ValidationError("--team needs --customer") }
        }

        func run() async throws {
            let label = customer.label(team: team)
            guard options.output == .table else {
                return TaskPrinting.printJSON(try await options.client().upload(path, for: label))
            }
            Terminal.output(try await options.client().uploadTarget(path, for: label))
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Delete an upload that no unfinished task needs.")
        @Argument(help: "Upload ID.") var id: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let id = id.hasPrefix("upload:") ? String(id.dropFirst("upload:".count)) : id
            _ = try await options.client().request(.delete, "/api/v1/uploads/\(id.percentEncoded)")
        }
    }
}
