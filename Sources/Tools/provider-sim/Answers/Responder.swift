import NIOCore
import NIOHTTP1

/// Finds out who is asked what, and what is to be sent.
struct Responder: Sendable {
    let providers: ProviderTable
    private let start = NIODeadline.now()

    /// What happens on the connection for one request.
    struct Exchange {
        var steps: [Step]
        /// Nil if no provider was called.
        var ticket: Provider.Ticket?
        var isRefused = false
    }

    init(providers: ProviderTable) {
        self.providers = providers
    }

    func respond(to request: Request) -> Exchange {
        let path = Substring(request.head.uri.utf8.prefix { $0 != UInt8(ascii: "?") })
        let name = Substring(path.utf8.dropFirst().prefix { $0 != UInt8(ascii: "/") })
        let rest = path[name.endIndex...]
        guard name != "control" else {
            let answer = ControlRoutes(providers: providers).answer(request, path: rest)
            return Exchange(steps: Script.steps(for: answer))
        }
        guard !name.isEmpty, let provider = providers[String(name)] else {
            return Exchange(steps: Script.steps(for: Answer(#"{"error":"no such provider"}"#, status: 404)))
        }
        return call(provider, Route(String(rest)), request)
    }

    private func call(_ provider: Provider, _ route: Route?, _ request: Request) -> Exchange {
        let dialect = route?.dialect ?? .openAI
        let vendor = Vendor.named(provider.name, speaking: dialect)
        let inquiry = Inquiry(request, route, vendor, provider: provider.name)
        let key = dialect.key(in: request.head.headers)
        let ticket = provider.begin(
            request, key: key, model: inquiry.model, isStreamed: inquiry.isStreamed,
            milliseconds: Int((NIODeadline.now() - start).nanoseconds / 1_000_000))
        let (behaviour, fault) = (ticket.behaviour, ticket.fault)
        let speaker = Speaker(dialect: dialect, vendor: vendor)
        var isRefused = false
        var answer: Answer
        if behaviour.key == nil ? vendor.needsKey && key == nil : key != behaviour.key {
            answer = speaker.refusal(Refusal(status: 401, meaning: .key))
            isRefused = true
        } else {
            switch inquiry {
            case .chat(let question, let asEvents):
                var reply = Reply(
                    to: question, seed: request.body.withUnsafeReadableBytes { Words.seed(of: $0) },
                    bodyBytes: request.body.readableBytes, tokens: behaviour.tokens)
                if let plan = ticket.reply { reply.follow(plan) }
                if fault?.kind == .empty { reply.fallSilent() }
                answer = speaker.answer(reply, to: question, asEvents: asEvents)
            case .embeddings(let ready): answer = ready
            case .refused(let refusal):
                answer = speaker.refusal(refusal)
                isRefused = true
            }
        }
        if let fault { answer = speaker.spoil(answer, by: fault) }
        // The vendor's own headers say that there is room.
        if fault?.retryAfter?.form != .reset { answer.headers += vendor.headers }
        return Exchange(
            steps: Script.steps(for: answer, behaviour, fault), ticket: ticket, isRefused: isRefused)
    }
}
