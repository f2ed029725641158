import APICore
import APISupport
import FoundationEssentials
import JSON
import Providers
import Workers

extension GatewayRoutes {
    /// `POST /v1/embeddings`
    func embed(_ call: Call) async throws(Problem) -> Answer {
        try await replaying(call) { replayable async throws(Problem) in try await createEmbeddings(call, replayable) }
    }

    private func createEmbeddings(_ call: Call, _ replayable: ReplayableCall?) async throws(Problem) -> Answer {
        var model = ModelChoice.automatic
        var request = EmbeddingRequest([])
        var isBase64 = false
        var dropped: [String] = []
        for member in try promptBody(call) where !member.value.isNull {
            let (name, value) = (member.name, member.value)
            switch name {
            case "input": (request.inputs, request.tokens) = try Self.inputs(value)
            case "model": model = try value.text(name)
            case "dimensions": request.dimensions = try value.count(name)
            case "encoding_format":
                let format = try value.text(name)
                guard ["float", "base64"].contains(format) else { throw .badRequest(name, "must be float or base64") }
                isBase64 = format == "base64"
            default: dropped.append(name)
            }
        }
        let choice = try ModelChoice(model, among: router.providers, aliases: router.settings.aliases) {
            $0.embeddingModels
        }
        var options = try RoutingOptions(
            call, choice, limits, timeout: router.settings.timeout, account: account(of: call))
        let configured = router.providers
        let named = options.providers?.compactMap { id in configured.first { $0.id == id } }
        options.providers = Self.makersOfEqualVectors(among: named ?? configured)
        let meter = try await Problem.reporting {
            try await TaskMeter(
                call.caller, on: cluster, journal: journal, prompt: nil, replayable: replayable, &options,
                costs: { router.estimatedCosts(of: request, $0) })
        }
        var routed: RoutedAnswer<Embeddings>
        do throws(RoutingError) {
            routed = try await meter.whileLeased { [router, request, options] () async throws(RoutingError) in
                try await router.embed(request, options)
            }
        } catch {
            let refusal = await meter?.book(error)
            if case .invalidRequest(let text) = error, !request.tokens.isEmpty {
                throw .badRequest("input", "is rejected: \(text)")
            }
            throw refusal.map(Problem.init) ?? Problem(error, of: router)
        }
        await meter?.book(routed, model: routed.value.model, response: nil)
        routed.changes.dropped = dropped
        let body = Self.document(routed.value, isBase64: isBase64)
        try await Problem.reporting {
            try await replayable?.store(body, isStream: false, provider: routed.provider, model: routed.value.model)
        }
        return described(.json(body), routed)
    }

    /// A text, an array of token IDs, or an array of either.
    private static func inputs(_ value: JSONNode) throws(Problem) -> (texts: [String], tokens: [[Int]]) {
        guard case .array(let elements) = value.value, let first = elements.first, first.stringValue == nil else {
            return (try value.texts("input"), [])
        }
        let arrays = first.integerValue == nil ? elements : [value]
        return (
            [],
            try arrays.map { array throws(Problem) in
                try array.elements("input").map { token throws(Problem) in try token.whole("input") }
            }
        )
    }

    /// Vectors of two models cannot be compared. Who names none gets those of the first configured one, from whoever has it.
    private static func makersOfEqualVectors(among providers: [ProviderConfiguration]) -> [ProviderID]? {
        guard let model = providers.lazy.compactMap(\.embeddingModel).first else { return nil }
        return providers.filter { $0.embeddingModel == model }.map(\.id)
    }

    private static func document(_ embeddings: Embeddings, isBase64: Bool) -> [UInt8] {
        let numbers = embeddings.vectors.reduce(0) { $0 + $1.count }
        return JSONWriter.document(capacity: numbers * (isBase64 ? 6 : 12) + 512) { json in
            json.object { json in
                json.field("object", "list")
                json.name("data")
                json.array(of: embeddings.vectors.enumerated()) { json, element in
                    json.object { json in
                        json.field("object", "embedding")
                        json.field("index", element.offset)
                        json.name("embedding")
                        if isBase64 {
                            json.string(base64(element.element))
                        } else {
                            json.array(of: element.element) { $0.float($1) }
                        }
                    }
                }
                json.field("model", embeddings.model)
                ChatCompletionsFormat.usage(embeddings.usage ?? TokenUsage(input: 0, output: 0), &json)
            }
        }
    }

    /// 32-bit numbers, the lowest byte first.
    private static func base64(_ vector: [Float]) -> String {
        vector.map(\.bitPattern.littleEndian).withUnsafeBytes { Data($0).base64EncodedString() }
    }
}
