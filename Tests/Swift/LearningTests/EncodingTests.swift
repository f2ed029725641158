import Testing

@testable import Learning

@Suite("Stored models")
struct EncodingTests {
    private func train(_ models: inout Models, steps: Int, names: UInt64, _ random: inout SeededRandom) {
        func name() -> String { String(repeating: "x", count: 58) + String(random.next() % names) }
        for _ in 0..<steps {
            var features = Features(taskType: name(), agent: name(), user: name())
            features.provider = name()
            var result = StepResult(succeeded: random.uniform() < 0.9, seconds: random.uniform())
            result.quality = random.uniform()
            models.learn(features, result)
            models.learn(feedback: random.uniform(), replacing: nil, on: features)
        }
    }

    @Test("restored models learn on exactly as the originals do, also when their tables are full")
    func continuation() throws {
        var (models, random) = (Models(), SeededRandom(seed: 1))
        train(&models, steps: 2_000, names: 40, &random)
        var (restored, same) = (try #require(Models(encoded: models.encoded)), random)
        train(&models, steps: 1_000, names: 40, &random)
        train(&restored, steps: 1_000, names: 40, &same)
        #expect(restored.encoded == models.encoded)
    }

    @Test("full tables fit in one log command")
    func size() {
        var (models, random) = (Models(), SeededRandom(seed: 2))
        train(&models, steps: 3_000, names: 5_000, &random)
        for cell in 0..<256 {
            for user in 0..<26 {
                var result = StepResult(succeeded: true, seconds: 1)
                result.quality = 1
                let features = Features(
                    taskType: String(repeating: "t", count: 64), agent: String(repeating: "a", count: 61) + "\(cell)",
                    user: "\(user)")
                models.learn(features, result)
                models.learn(feedback: 1, replacing: nil, on: features)
            }
        }
        #expect((500_000..<1_000_000).contains(models.encoded.count))
    }

    @Test("truncated, extended and foreign bytes are rejected")
    func damage() {
        var (models, random) = (Models(), SeededRandom(seed: 3))
        train(&models, steps: 20, names: 2, &random)
        let bytes = models.encoded
        let rest = Array(bytes.dropFirst())
        let ones: [UInt8] = rest.map { _ in 255 }
        let cases: [[UInt8]] = [[], bytes.dropLast(), bytes + [0], [2] + rest, [1] + ones]
        for damaged in cases {
            #expect(Models(encoded: damaged) == nil)
        }
    }
}
