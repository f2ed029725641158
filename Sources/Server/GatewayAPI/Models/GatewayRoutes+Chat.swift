import Access
import APICore
import APISupport
import HTTPTypes
import JSON
import Orchestration
import Providers
import Telemetry
import Workers

// The cluster as one model, for clients of the OpenAI API. Only calls with a lease need a quorum.
extension GatewayRoutes {
    /// `POST /v1/chat/completions`, `/v1/responses` and `/v1/messages`
    func chat<Format: ClientFormat>(_ call: Call, as type: Format.Type) async throws(Problem) -> Answer {
        try await replaying(call) { replayable async throws(Problem) in try await complete(call, as: type, replayable) }
    }

    private func complete<Format: ClientFormat>(_ call: Call, as type: Format.Type, _ replayable: ReplayableCall?)
        async throws(Problem) -> Answer
    {
        var files = try await files(in: call, dialect: Format.dialect)
        var (format, request) = try await read(call, as: type, files: files)
        let settings = router.settings
        let choice = try ModelChoice(request.model, among: router.providers, aliases: settings.aliases) {
            $0.chatModels
        }
        var options = try RoutingOptions(call, choice, limits, timeout: settings.timeout, account: account(of: call))
        options.affinity = request.affinity
        if choice.providers == nil { router.chooseAllowedModels(&options) }
        // After a change of the model or the policy, an earlier file would otherwise fail every later turn.
        if let unreadable = files.map({ router.unreadableTypes(among: $0.types, beside: $0.newTypes, options) }),
            !unreadable.isEmpty
        {
            files?.memory = nil
            files = try await self.files(in: call, dialect: Format.dialect, omitting: unreadable)
            (format, request) = try await read(call, as: type, files: files)
        }
        let memory = files?.memory
        defer { withExtendedLifetime(memory) {} }
        try requireEssentialParameters(of: request, options)
        let meter = try await Problem.reporting { [request] in
            try await TaskMeter(
                call.caller, on: cluster, journal: journal, prompt: ModelPrompt(request.chat), replayable: replayable,
                &options, costs: { router.estimatedCosts(of: request.chat, $0) })
        }
        let identity = ResponseIdentity(id: call.requestID.rawValue, created: clock().microsecondsSince1970 / 1_000_000)
        var completion: RoutedAnswer<ChatCompletion>
        do throws(RoutingError) {
            if request.isStream {
                let opened = try await meter.whileLeased { [router, options, request] () async throws(RoutingError) in
                    try await router.stream(request.chat, options)
                }
                let meter = redacting(meter, request, opened.provider, opened.changes)
                return stream(opened, format, identity, meter, holding: memory)
            }
            completion = try await meter.whileLeased { [router, options, request] () async throws(RoutingError) in
                try await router.complete(request.chat, options)
            }
        } catch {
            throw await meter?.book(error).map(Problem.init) ?? Problem(error, of: router)
        }
        await redacting(meter, request, completion.provider, completion.changes)?.book(
            completion, model: completion.value.model, response: completion.value)
        if request.takesOneToolCall { completion.value.toolCalls = Array(completion.value.toolCalls.prefix(1)) }
        if !completion.changes.isForwarded { completion.changes.dropped += request.dropped }
        let body = format.body(of: completion, identity)
        try await Problem.reporting {
            try await replayable?.store(
                body, isStream: false, provider: completion.provider, model: completion.value.model)
        }
        return described(.json(body), completion)
    }

    /// `POST /v1/messages/count_tokens`
    func countTokens(_ call: Call) async throws(Problem) -> Answer {
        let tokens = try await read(call, as: MessagesFormat.self).request.chat.estimatedTokens
        return .json { $0.field("input_tokens", max(1, tokens)) }
    }

    /// A longer body takes too long to parse on an event loop.
    private static let inlineBodyBytes = 256 << 10

    private func read<Format: ClientFormat>(_ call: Call, as type: Format.Type, files: RequestFiles? = nil)
        async throws(Problem) -> (format: Format, request: ModelRequest)
    {
        var call = call
        if let files { call.body = files.body }
        guard call.body.count > Self.inlineBodyBytes else { return try parse(call, files) }
        return try await Problem.offLoop { [call] in try parse(call, files) }
    }

    private func parse<Format: ClientFormat>(_ call: Call, _ files: RequestFiles?) throws(Problem) -> (
        format: Format, request: ModelRequest
    ) {
        let members = try promptBody(call)
        let format = try Format(members)
        var request = format.request
        let body = JSONNode(value: .object(members), range: call.body.indices)
        var original = OriginalRequest(Format.dialect, body: body, source: call.body) {
            HTTPField.Name($0).flatMap(call.header)
        }
        original.operation = Format.operation
        original.essentialParameters = request.essential.map(\.name)
        request.chat.original = original
        files?.describe(in: &request.chat)
        request.affinity = Affinity(call, body: members)
        request.chat.placeholderOwner = "\(call.tenant)/\(call.caller.name)"
        return (format, request)
    }

    private func requireEssentialParameters(of request: ModelRequest, _ options: RoutingOptions) throws(Problem) {
        guard let first = request.essential.first, let original = request.chat.original else { return }
        let missing = router.providers(allowedBy: options).map(original.unsupportedParameter)
        guard !missing.contains(nil) else { return }
        throw (request.essential.first { missing.contains($0.name) } ?? first).problem
    }

    /// The journal gets the prompt with placeholders, because a restored value may no longer be detectable.
    private func redacting(
        _ meter: TaskMeter?, _ request: ModelRequest, _ provider: ProviderID, _ changes: RequestChanges
    ) -> TaskMeter? {
        let dropped = changes.isForwarded ? changes.dropped : changes.dropped + request.dropped
        meter?.warn(ofDropped: dropped)
        guard var meter, meter.recordsResponse else { return meter }
        var shown = changes.isRedacted ? router.redacted(request.chat, for: provider, asForwarded: false) : request.chat
        shown?.original = request.chat.original
        meter.prompt = shown.map { ModelPrompt($0, dropped: dropped) }
        return meter
    }

    /// What the providers' answers have in common.
    func described<Value>(_ answer: Answer, _ routed: RoutedAnswer<Value>) -> Answer {
        var answer = answer
        answer.headers[.amasProvider] = routed.provider.text
        answer.headers[.amasAttempts] = String(routed.attempts.count(where: \.wasMade))
        answer.headers[.amasCost] = String(decoding: JSONWriter.document { $0.dollars(routed.cost) }, as: UTF8.self)
        answer.report(routed.changes)
        return answer
    }

    /// The members of a body that may hold a long prompt.
    func promptBody(_ call: Call) throws(Problem) -> [JSONMember] {
        let node: JSONNode
        do throws(JSONError) {
            node = try JSONReader.read(call.body, limits: limits.promptJSON)
        } catch {
            throw Problem(error)
        }
        guard case .object(let members) = node.value else {
            throw Problem(.badRequest, "the body must be a JSON object, not \(node.typeName)")
        }
        return members
    }
}

extension Answer {
    mutating func report(_ changes: RequestChanges) {
        if changes.isRedacted { headers[.amasRedacted] = "true" }
        guard !changes.dropped.isEmpty else { return }
        // The client chose these names, so only their harmless characters go into the header.
        let names = changes.dropped.map { name in
            String(name.prefix(64).map { $0.isASCII && ($0.isLetter || $0.isNumber || "_.-".contains($0)) ? $0 : "?" })
        }
        headers[.amasDropped] = Set(names).sorted().prefix(32).joined(separator: ", ")
    }
}

extension ClientFormat {
    fileprivate func body(of routed: RoutedAnswer<ChatCompletion>, _ identity: ResponseIdentity) -> [UInt8] {
        let restorer = PlaceholderRestorer(routed.changes, of: request.chat)
        var completion = routed.value
        guard let source = completion.original, var node = try? JSONReader.read(source, limits: .lenient) else {
            restorer?.restore(&completion)
            return response(completion, identity)
        }
        repair(&node, completion, identity)
        restorer?.restore(&node, source: source)
        return node.written(from: source)
    }
}

extension ProviderAttempt {
    /// Whether the provider was called.
    var wasMade: Bool { if case .skipped = outcome { false } else { true } }
}

extension JSONWriter {
    mutating func dollars(_ cost: MicroUSD) { raw(max(cost, .zero).digits.utf8) }
}
