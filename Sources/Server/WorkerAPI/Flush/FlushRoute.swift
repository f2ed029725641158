import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Telemetry
import Workers

/// `POST /api/v1/work/flush`: the calls of many leases and a claim, in order and in one log entry.
struct FlushRoute: RequestHandler, Sendable {
    /// A larger body is handled off the event loop.
    private static let smallBodyBytes = 32 << 10

    static let schemas: [NamedSchema] = [
        (
            "WorkFlush",
            Schemas.object(
                [
                    "operations": Schemas.boundedList(of: operation, 0...ClusterState.commandsPerBatch),
                    "claim": callBody,
                ], required: ["operations"], isClosed: true)
        ),
        ("Flushed", Schemas.record(["results": Schemas.list(of: result)], optional: ["claim": result])),
    ]

    /// An invalid body fails only its own call.
    private static let callBody: JSONValue = ["description": "The body of the call of this name."]
    private static let operation = Schemas.object(
        Dictionary(uniqueKeysWithValues: FlushOperation.Kind.allCases.map { ($0.rawValue, callBody) }), isClosed: true)
    private static let result = Schemas.record(["status": Schemas.integer, "body": Schemas.anything])

    let work: WorkRoutes
    let streams: EmitRoute

    var context: APIContext { work.context }

    var route: Route {
        Route(
            method: .post, path: "/api/v1/work/flush", access: .needs(.workQueues),
            traits: RouteTraits(rateLimit: .exempt, log: .failures), operation: "flush_work",
            summary: "Commit the calls of several leases in order, and lease further steps. Safe to repeat.",
            body: .json(schema: "WorkFlush", isOptional: false),
            responses: [
                .init(200, "The response to each operation, and to the claim.", schema: "Flushed"),
                .init(409, "The cluster's state machine version has no protocol 3.", schema: "Problem"),
            ]
        ) { call throws(Problem) in
            guard call.body.count > Self.smallBodyBytes else { return try await flush(call, on: LoopExecutor.current) }
            return try await Problem.offLoop { try await flush(call, on: nil) }
        }
    }

    private func flush(_ call: Call, on executor: LoopExecutor?) async throws(Problem) -> Answer {
        let names = ["operations", "claim"]
        let body = try JSONNode.object(call.body, fields: names, limits, opaque: names)
        let operations = try operations(in: body, call)
        if !cluster.state.supportsBatches {
            try await newest().require(version: ClusterState.batchesSince, for: "a flush")
        }
        let responses = await run(
            operations, claim: body["claim"].map { Array(call.body[$0.range]) }, call, on: executor)
        let answers: [Answer] = responses.map { response in
            switch response {
            case .success(let answer): answer
            case .failure(let problem): problem.answer(instance: call.path, requestID: call.requestID.rawValue)
            }
        }
        if answers.contains(where: { $0.problem == .forbidden }) { note(.refused, call.path, call) }
        return .json { json in
            json.name("results")
            json.array(of: answers.prefix(operations.count)) { $1.write(to: &$0) }
            guard let claim = answers.dropFirst(operations.count).first else { return }
            json.name("claim")
            claim.write(to: &json)
        }
    }

    private func run(_ operations: [FlushOperation], claim: [UInt8]?, _ call: Call, on executor: LoopExecutor?) async
        -> [Flush.Response]
    {
        var inner = call
        // One waiting operation would delay all others.
        inner.head.headerFields[.prefer] = nil
        // Only in a batch does apply reject an emit whose lease has ended.
        if claim == nil, operations.count == 1, let lone = operations.first, lone.kind != .emit {
            inner.body = lone.body
            return [await Flush.response(ofLone: { [inner] () throws(Problem) in try await perform(lone, inner) })]
        }
        var flush = Flush(cluster: cluster, tenant: call.tenant, executor: executor)
        for operation in operations {
            inner.body = operation.body
            await flush.add(operation) { [inner] () throws(Problem) in try await perform(operation, inner) }
        }
        if let claim {
            inner.body = claim
            await flush.addClaim { [inner] () throws(Problem) in
                try await work.claim(inFlush: inner, expected: operations.count(where: \.mayReadyStep))
            }
        }
        await flush.commit()
        return flush.responses
    }

    private func operations(in body: JSONNode, _ call: Call) throws(Problem) -> [FlushOperation] {
        let limit = ClusterState.commandsPerBatch
        guard let list = body["operations"], case .array = list.value,
            case let elements = RawJSON.elements(of: call.body[list.range]), elements.count <= limit
        else { throw .invalid("operations", "must be an array of at most \(limit) objects") }
        var operations: [FlushOperation] = []
        for (place, element) in elements.enumerated() {
            operations.append(try FlushOperation(element, at: place, limits))
        }
        return operations
    }

    /// The delay of a braked user's checkpoint would hold up the operations of other users.
    private func refuseIfBraked(_ operation: FlushOperation) throws(Problem) {
        let state = cluster.state
        // Reading the lease costs a digest, and usually no user is braked.
        guard state.brakedUserCount > 0, let job = LeaseToken(operation.lease[...])?.job(in: state),
            state.isBraked(job.record.user)
        else { return }
        throw Problem(.rateLimited, "the task's user is over their share; send this with POST /api/v1/work/checkpoint")
    }

    private func perform(_ operation: FlushOperation, _ call: Call) async throws(Problem) -> Answer {
        switch operation.kind {
        case .emit: return try await streams.emit(call, isInFlush: true)
        case .checkpoint:
            try refuseIfBraked(operation)
            return try await work.checkpoint(call, isBatched: true)
        case .spawn: return try await work.spawn(call)
        case .send: return try await work.sendToConversation(call)
        case .wait: return try await work.wait(call)
        case .complete: return try await work.complete(call)
        }
    }
}
