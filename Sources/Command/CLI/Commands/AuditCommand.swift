import Access
import ArgumentParser
import ClusterState
import Egress
import JSON
import Node
import TextEncoding

struct AuditCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "audit", abstract: "Read, export and verify the audit log.",
        subcommands: [Tail.self, Export.self, Verify.self])
    static let path = "/api/v1/audit"

    struct Tail: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Print the most recent audit records, newest last.")
        @OptionGroup var options: ClientOptions
        @Option(name: [.customShort("n"), .long], help: "Number of records, at most 1000.") var lines = 20
        @Option(name: .long, help: "Only records of this user.") var actor: String?
        @Option(name: .long, help: "Only this action, such as task.create.") var action: String?
        @Option(name: .long, help: "Only this resource, such as task/task_01....") var resource: String?
        @Option(name: .long, help: "Only this result: done, refused or failed.") var result: String?

        func run() async throws {
            let filters = [("actor", actor), ("action", action), ("resource", resource), ("result", result)]
            let query = filters.compactMap { name, value in value.map { "&\(name)=\($0.percentEncoded)" } }.joined()
            let body = try await options.client().request(.get, "\(AuditCommand.path)?limit=\(lines)\(query)").body
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let names = ["occurred_at", "actor", "action", "resource", "result", "count", "address", "details"]
            let rows = (body["records"]?.arrayValue ?? []).reversed().map { record in
                names.map { TaskPrinting.plain(record[$0]) }
            }
            Terminal.output(
                Terminal.table(
                    [["TIME", "ACTOR", "ACTION", "RESOURCE", "RESULT", "COUNT", "ADDRESS", "DETAILS"]] + rows))
        }
    }

    struct Export: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Export the audit chain, one record per line, exactly as hashed.",
            discussion: """
                An export can be verified offline: amas audit verify --file FILE. The number and hash of the last \
                record are printed to standard error. Store them separately from the file, and pass them to verify as \
                --head NUMBER:HASH. U+2028 and U+2029 are escaped in the export, and hashed without the escape.
                """)
        @OptionGroup var options: ClientOptions
        @Option(
            help: "Export only the records after this one: NUMBER, or the NUMBER:HASH printed by an earlier export.")
        var after: KnownRecord?

        func run() async throws {
            let client = try options.client()
            let pageRecords: UInt64 = 1_000
            let last = try await Self.records(client, limit: 1).last.map(Self.number) ?? 0
            var walk = AuditWalk(after: try await origin(client))
            while true {
                let first = walk.place.number + 1
                // Where there are fewer behind, the API gives some that were printed before.
                let records = try await Self.records(client, limit: pageRecords, before: first + pageRecords)
                    .filter { Self.number($0) >= first }
                guard !records.isEmpty else { break }
                for record in records {
                    Terminal.output(data: ExportedAuditLine.exported(try Self.line(record, &walk)))
                }
            }
            guard walk.place.number >= last else {
                throw CommandFailure(AuditFault(.missing, at: walk.place.number + 1))
            }
            Terminal.error("the chain ends with \(walk.place.number):\(walk.place.hash)")
        }

        private func origin(_ client: ClusterClient) async throws -> AuditPlace {
            guard let after else { return .start }
            guard let record = try await Self.records(client, limit: 1, before: after.number + 1).last,
                let place = KnownRecord(argument: "\(Self.number(record)):\(record["hash"]?.stringValue ?? "")")?.place,
                place.number == after.number
            else { throw CommandFailure(AuditFault(.missing, at: after.number)) }
            // A cluster that was restored has gone on otherwise.
            guard after.place ?? place == place else {
                throw CommandFailure(AuditFault(.contradicted, at: after.number))
            }
            Terminal.error("this part follows \(place.number):\(place.hash)")
            return place
        }

        /// The last ones before a number, or of the chain; oldest first.
        private static func records(
            _ client: ClusterClient, limit: UInt64, before number: UInt64? = nil
        ) async throws -> [JSONValue] {
            let cursor = number.map { "&cursor=\($0)" } ?? ""
            let page = try await client.request(.get, "\(AuditCommand.path)?limit=\(limit)\(cursor)").body
            return (page["records"]?.arrayValue ?? []).reversed()
        }

        private static func number(_ record: JSONValue) -> UInt64 {
            UInt64(clamping: record["number"]?.integerValue ?? 0)
        }

        private static func line(_ record: JSONValue, _ walk: inout AuditWalk) throws(CommandFailure) -> String {
            guard let line = AuditLine(record) else {
                throw CommandFailure(code: .failed, message: "the API returned an invalid audit record")
            }
            if let fault = walk.take(number(record), line.text) { throw CommandFailure(fault) }
            guard walk.place.hash.description == record["hash"]?.stringValue else {
                throw CommandFailure(AuditFault(.changed, at: number(record)))
            }
            return line.text
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Verify the audit chain and report the first changed, removed, inserted or moved record.",
            discussion: """
                Without --file, the cluster compares PostgreSQL with its replicated state. A file is verified with its \
                signed checkpoints and the public keys in it. That detects a partial change, but not a file that was \
                completely rewritten with other keys. To detect that, pass a number and hash from a trusted source as \
                --head.

                Exit code 1 if verification fails, 3 if neither a checkpoint nor --head authenticates a file.
                """)
        @OptionGroup var options: ClientOptions
        @Option(name: .long, help: "Exported file to verify offline; - for standard input.") var file: String?
        @Option(name: .long, help: "Record that the file must contain: the NUMBER:HASH printed by an export.")
        var head: KnownRecord?
        @Option(
            help:
                "Trust this record and all earlier ones: NUMBER, or with --file the NUMBER:HASH that the file follows."
        )
        var after: KnownRecord?

        func validate() throws {
            if head != nil, file == nil { throw ValidationError("--head requires --file") }
            if let head, head.place == nil { throw ValidationError("--head must be NUMBER:HASH") }
            if let after, (after.place == nil) != (file == nil) {
                throw ValidationError("--after must be NUMBER:HASH with --file, and NUMBER without")
            }
            if let head, let after, head.number <= after.number {
                throw ValidationError("--head must be later than --after")
            }
        }

        func run() async throws {
            if let file {
                return Terminal.output(
                    try ExportedChain.check(file, after: after?.place ?? .start, against: head?.place))
            }
            let query = after.map { "?after=\($0.number)" } ?? ""
            let body = try await options.client().request(.get, "\(AuditCommand.path)/verify\(query)").body
            if options.output == .json { TaskPrinting.printJSON(body) }
            guard body["sound"] == .bool(true) else {
                let advice = body["next_present"]?.integerValue.map {
                    ", and the next is \($0). If PostgreSQL is known to have lost them, check the rest with --after \($0)"
                }
                throw CommandFailure(code: .failed, message: TaskPrinting.plain(body["detail"]) + (advice ?? ""))
            }
            if options.output == .table {
                let (records, checkpoints) = (body["sound_records"], body["checkpoints"])
                Terminal.output(
                    """
                    \(TaskPrinting.plain(records)) records verified; \(TaskPrinting.plain(checkpoints)) signed \
                    checkpoints
                    """
                )
                if let after { Terminal.output("The records up to \(after.number) were not checked.") }
            }
        }
    }
}

/// A record that somebody knows from elsewhere: NUMBER or NUMBER:HASH.
struct KnownRecord: ExpressibleByArgument {
    let number: UInt64
    /// Nil without a hash.
    private(set) var place: AuditPlace?

    init?(argument: String) {
        let parts = argument.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, let number = Int64(parts[0]), number > 0 else { return nil }
        self.number = UInt64(number)
        guard parts.count == 2 else { return }
        guard let hash = Hexadecimal.bytes(parts[1].lowercased()).flatMap({ StateHash(bytes: $0) }) else { return nil }
        place = AuditPlace(number: self.number, hash: hash)
    }
}

/// A file with the lines of an audit chain.
enum ExportedChain {
    /// What is true of it, for a person.
    /// - Throws: what is wrong with it.
    static func check(
        _ path: String, after origin: AuditPlace, against head: AuditPlace?
    ) throws(CommandFailure) -> String {
        let (input, reader) = (InputLines(path), CheckpointReader())
        var walk = AuditWalk(after: origin)
        while let line = try input.next().map(ExportedAuditLine.hashed) {
            guard let number = AuditLine.member("number", of: line).flatMap({ UInt64($0) }) else {
                throw CommandFailure(
                    code: .failed, message: "the line after record \(walk.place.number) is not a valid record")
            }
            var fault = walk.take(number, line)
            if fault == nil { fault = walk.heed(reader.voucher(in: line)) }
            if fault == nil, let head, head.number == number, head != walk.place {
                fault = AuditFault(.contradicted, at: number)
            }
            if let fault { throw CommandFailure(fault) }
        }
        if let head {
            guard head.number <= walk.place.number else {
                throw CommandFailure(AuditFault(.missing, at: walk.place.number + 1))
            }
            return "\(walk.count) records in order; they match --head up to record \(head.number)"
        }
        guard walk.checkpoints > 0 else {
            throw CommandFailure(
                code: .degraded, message: "\(walk.count) records in order, but no checkpoint authenticates them")
        }
        return """
            \(walk.count) records in order; \(walk.checkpoints) signed checkpoints authenticate them up to \
            record \(walk.vouchedThrough)
            The signing keys come from the file itself: use --head NUMBER:HASH to detect a complete rewrite.
            """
    }
}

extension CommandFailure {
    fileprivate init(_ fault: AuditFault) { self.init(code: .failed, message: "\(fault)") }
}

extension AuditLine {
    /// The record as it was hashed, from what the API says of it. Nil if something is missing.
    fileprivate init?(_ record: JSONValue) {
        func text(_ name: String) -> String { record[name]?.stringValue ?? "" }
        func count(_ name: String) -> UInt64? { record[name]?.integerValue.flatMap { UInt64(exactly: $0) } }
        guard let number = count("number"), let time = count("time_us"), let revision = count("revision"),
            let times = count("count"), let result = ActResultCode.allCases.first(where: { $0.name == text("result") })
        else { return nil }
        var act = Act()
        act.actor = text("actor")
        act.action = text("action")
        act.resource = text("resource")
        act.resultCode = result
        act.count = UInt32(clamping: times)
        act.address = text("address")
        act.requestID = text("request_id")
        act.details = text("details")
        self.init(number: number, wallMicroseconds: time, revision: revision, tenant: text("tenant"), act: act)
    }
}
