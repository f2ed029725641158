import Egress
import Testing

@testable import Providers

@Suite("The shipped catalogue")
struct CatalogueTests {
    @Test("it has the sixteen providers and Ollama in the order of their tiers, and each is complete")
    func complete() throws {
        #expect(
            catalogue.compactMap(\.id) == [
                "cerebras", "nvidia", "groq", "deepseek", "codestral", "glm", "gemini", "grok", "cohere", "kimi",
                "qwen",
                "gpt-oss", "chutes", "openai", "anthropic", "mistral", "ollama",
            ])
        let providers = try ProviderSettings.validated(catalogue) { Secret("\($0)") }
        #expect(providers.map(\.tier) == providers.map(\.tier).sorted())
        #expect(Dialect.allCases.allSatisfy { dialect in providers.contains { $0.speaks(dialect) } })
        for provider in providers where provider.id != ProviderID("ollama") {
            #expect(provider.keys.count == 1 && provider.endpoint.scheme == .https, "\(provider.id)")
            #expect(provider.price.outputPerMillionTokens > .zero, "\(provider.id) is not free")
        }
    }

    @Test("models that think in silence have more time for their first word")
    func thinkers() throws {
        let providers = try ProviderSettings.validated(catalogue) { Secret("\($0)") }
        for id in ["gemini", "grok", "openai"] {
            let provider = try #require(providers.first { $0.id == ProviderID(id) })
            #expect(provider.deadlines.firstByte >= .seconds(120))
        }
    }

    @Test("what the operator writes wins; the rest comes from the catalogue, whose facts hold for its own model only")
    func filled() {
        var written = ProviderSettings(id: "groq", tier: 6)
        #expect(written.filled(from: catalogue).tier == 6)
        #expect(written.filled(from: catalogue).contextTokens == 131_072)
        #expect(written.filled(from: catalogue).apiKeyEnv == ["GROQ_API_KEY"])
        written.apiKeyFile = ["/key"]
        written.model = "another"
        let filled = written.filled(from: catalogue)
        #expect(filled.apiKeyEnv == nil && filled.apiKeyFile == ["/key"], "no key that was not meant goes out")
        #expect(filled.model == "another" && filled.contextTokens == nil && filled.inputUSDPerMillionTokens == nil)
        #expect(
            filled.outputLimitField == "max_completion_tokens" && filled.baseURL == "https://api.groq.com/openai/v1")
        written.dialect = "ollama"
        #expect(written.filled(from: catalogue).outputLimitField == nil)
    }

    @Test("a provider that the catalogue does not know must be complete")
    func unknown() {
        let written = ProviderSettings(id: "mine", model: "m")
        #expect(written.filled(from: catalogue) == written)
        #expect(ProviderSettings().filled(from: catalogue) == ProviderSettings())
    }
}
