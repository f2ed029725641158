package import APICore
import APISupport
package import Access
import ClusterState
import FoundationEssentials
import HTTPTypes
import JSON
import Orchestration
import SwiftProtobuf
import Telemetry
import Workers

/// `POST /api/v1/work/emit`: redacts the items of many leases, and appends them to their streams in one log entry.
package struct EmitRoute: RouteGroup, RequestHandler {
    /// A larger body is handled off the event loop.
    private static let smallBodyBytes = 8 << 10
    /// A command ends with the write that takes it past this.
    private static let commandBytes = 384 << 10
    /// The most that a write adds to a command besides its values and its context.
    private static let writeOverheadBytes = 1_200

    private static let tooManyParts = Problem(.tooLarge, "a task's stream can have \(StreamLimits.partsPerTask) parts")

    private struct PartID: Hashable {
        let lease: String
        let name: String
    }

    /// The places of the writes for one part, and the task of their lease.
    private struct Group {
        let token: LeaseToken
        let task: TaskKey
        var places: [Int]
    }

    package var context: APIContext { work.context }
    private let work: WorkRoutes
    private let redactor: Redactor
    private let items: Counter

    package init(_ work: WorkRoutes, redactor: Redactor) {
        self.work = work
        self.redactor = redactor
        items = work.context.registry.counter(
            "amas_stream_items_total", help: "Items that workers added to streams through this node.")
    }

    package var schemas: [NamedSchema] {
        let writes: JSONValue = [
            "type": "array", "items": EmittedWrite.schema, "maxItems": .integer(Int64(StreamLimits.writesPerCommand)),
        ]
        return [
            ("WorkEmit", Schemas.object(["writes": writes], required: ["writes"], isClosed: true)),
            ("Emitted", Schemas.record(["accepted": Schemas.list(of: Schemas.nullable(Schemas.integer))])),
        ] + FlushRoute.schemas
    }

    package var routes: [Route] {
        [
            FlushRoute(work: work, streams: self).route,
            Route(
                method: .post, path: "/api/v1/work/emit", access: .needs(.workQueues),
                traits: RouteTraits(rateLimit: .exempt, log: .failures, endsWithClient: true), operation: "emit_work",
                summary: "Add items to the streams of leased steps. Safe to repeat.",
                body: .json(schema: "WorkEmit", isOptional: false),
                responses: [
                    .init(
                        200, "For each write, how many values were accepted; null if its lease has ended.",
                        schema: "Emitted"),
                    .init(409, "The cluster's state machine version has no streams.", schema: "Problem"),
                ]
            ) { call throws(Problem) in
                guard call.body.count > Self.smallBodyBytes else { return try await emit(call) }
                return try await Problem.offLoop { try await emit(call) }
            },
        ]
    }

    /// - Parameter isInFlush: the writes are for one lease, which a later command of the same entry may end.
    func emit(_ call: Call, isInFlush: Bool = false) async throws(Problem) -> Answer {
        let writes = try writes(of: call)
        try cluster.state.require(version: ClusterState.streamsSince, for: "a stream")
        guard !isInFlush || writes.allSatisfy({ $0.lease == writes[0].lease }) else {
            throw .invalid("writes", "must all have the same lease in a flush")
        }
        let groups = try await groups(of: writes, call, skipsStale: !isInFlush)
        let commands: [StreamWrite?]
        if let prepared = try? prepare(writes, groups, in: cluster.state) {
            commands = prepared
        } else {
            // The worker's last call may have gone through a node that is ahead of this one.
            commands = try prepare(writes, groups, in: try await newest())
        }
        try await commit(commands.compactMap(\.self), call, bytesPerCommand: isInFlush ? .max : Self.commandBytes)
        let state = cluster.state
        var accepted = [UInt64?](repeating: nil, count: writes.count)
        for group in groups where isInFlush || group.token.job(in: state) != nil {
            let stored = state.streamPart(
                writes[group.places[0]].command.part, ofStep: group.token.step, of: group.task)
            for place in group.places {
                let write = writes[place]
                guard stored != nil || commands[place] == nil else {
                    // A claim in the same entry has discarded the part of a released step.
                    if isInFlush { continue }
                    throw Self.tooManyParts
                }
                let count = Self.continued(stored, by: write)?.count ?? .max
                accepted[place] = min(max(count, write.command.index), write.endIndex) - write.command.index
            }
        }
        return .json { json in
            json.name("accepted")
            json.array(of: accepted) { json, count in
                if let count { json.integer(count) } else { json.null() }
            }
        }
    }

    private func writes(of call: Call) throws(Problem) -> [EmittedWrite] {
        var bounds = limits.json
        bounds.takesNUL = true
        // The size of the body is limit enough, and a batch can have many small values.
        bounds.values = max(bounds.values, StreamLimits.writeBytes / 2)
        let body: JSONNode
        do throws(JSONError) {
            body = try JSONReader.read(call.body, limits: bounds)
        } catch {
            throw Problem(error)
        }
        try body.fields(["writes"], at: "body").check()
        guard case .array(let elements)? = body["writes"]?.value, elements.count <= StreamLimits.writesPerCommand else {
            throw .invalid("writes", "must be an array of at most \(StreamLimits.writesPerCommand) objects")
        }
        var writes: [EmittedWrite] = []
        for (place, element) in elements.enumerated() {
            writes.append(try EmittedWrite(element, in: call.body, at: "writes[\(place)]"))
        }
        return writes
    }

    /// - Parameter skipsStale: leaves out the writes whose lease has ended.
    private func groups(of writes: [EmittedWrite], _ call: Call, skipsStale: Bool) async throws(Problem) -> [Group] {
        var groups: [PartID: Group] = [:]
        for (place, write) in writes.enumerated() {
            let id = PartID(lease: write.lease, name: write.command.part)
            if let last = groups[id]?.places.last {
                let previous = writes[last]
                guard write.command.index == previous.endIndex, write.command.version == previous.command.version,
                    !previous.command.ends
                else { throw .invalid("writes[\(place)]", "must continue the previous write of its part") }
                groups[id]?.places.append(place)
                continue
            }
            do throws(Problem) {
                let step = try await work.lease(write.lease, call)
                groups[id] = Group(token: step.token, task: step.key, places: [place])
            } catch {
                guard skipsStale, error.code == .staleLease else { throw error }
            }
        }
        return Array(groups.values)
    }

    /// The part as the write finds it, or nil if the part ignores the write.
    private static func continued(_ stored: StreamPart?, by write: EmittedWrite) -> StreamPart? {
        guard let stored else { return StreamPart() }
        guard !stored.isEnded, stored.version <= write.command.version else { return nil }
        return stored.version == write.command.version ? stored : StreamPart()
    }

    /// The command for each write, or nil where it would change nothing.
    private func prepare(_ writes: [EmittedWrite], _ groups: [Group], in state: ClusterState) throws(Problem)
        -> [StreamWrite?]
    {
        var commands = [StreamWrite?](repeating: nil, count: writes.count)
        for group in groups {
            let first = writes[group.places[0]]
            let stored = state.streamPart(first.command.part, ofStep: group.token.step, of: group.task)
            guard let part = Self.continued(stored, by: first) else { continue }
            guard first.command.index <= part.count else {
                if group.token.job(in: state) == nil { continue }
                throw .invalid("writes[\(group.places[0])].index", "leaves a gap: the part has \(part.count) items")
            }
            var unseen = group.places.flatMap { writes[$0].values }
            unseen.removeFirst(min(unseen.count, Int(part.count - first.command.index)))
            var texts = PartTexts(context: [UInt8](part.context))
            var values = texts.redact(
                unseen, mayContinue: writes[group.places[group.places.count - 1]].mayContinue, redactor)
            var index = part.count
            for place in group.places {
                var command = writes[place].command
                command.holder = group.token.holder
                command.index = index
                var lines: [UInt8] = []
                while index < writes[place].endIndex, let value = values.popFirst() {
                    value.appendLine(to: &lines, redactor)
                    texts.publish(value)
                    index += 1
                }
                guard lines.count <= StreamLimits.writeBytes else {
                    throw Problem(.tooLarge, "the values of one write can have \(StreamLimits.writeBytes) bytes")
                }
                command.values = Data(lines)
                command.context = Data(texts.context)
                if !lines.isEmpty || command.ends || command.version != part.version { commands[place] = command }
            }
        }
        return commands
    }

    private func commit(_ writes: [StreamWrite], _ call: Call, bytesPerCommand: Int) async throws(Problem) {
        var rest = writes[...]
        while !rest.isEmpty {
            var command = StreamsWritten()
            var bytes = 0
            while bytes < bytesPerCommand, let write = rest.popFirst() {
                command.writes.append(write)
                bytes += write.values.count + write.context.count + Self.writeOverheadBytes
            }
            let outcome = try await work.propose(.streamsWritten(command), call)
            if case .rejected(.fenced) = outcome { throw Problem(.staleLease) }
            if case .rejected(.tooMany) = outcome { throw Self.tooManyParts }
            if case .rejected(let rejection) = outcome { throw Problem(rejection) }
            if case .done(let count) = outcome { items.increment(by: Int(count)) }
        }
    }
}
