import FoundationEssentials

/// Texts to be embedded, without their dialect. The same text gets the same vector.
struct Embeddings {
    var model: String
    var texts: [String]
    var dimensions = 8

    /// - Parameter input: a text, a list of them, or a text as a list of tokens.
    /// - Throws: if there is no model or no text.
    init(model: JSON?, input: JSON?, dimensions: JSON? = nil) throws(Refusal) {
        guard let model = model?.string else { throw .missing("model") }
        switch input {
        case .string(let text)?: texts = [text]
        case .array(let values)?:
            if case .integer? = values.first {
                texts = [JSON.array(values).text]
            } else {
                texts = values.map { $0.string ?? $0.text }
            }
        case nil, .null?, .bool?, .integer?, .number?, .object?: texts = []
        }
        guard !texts.isEmpty else { throw .missing("input") }
        self.model = model
        if let count = dimensions?.integer {
            guard 1...Limits.dimensions ~= count else {
                throw Refusal(status: 400, meaning: .request, message: "'dimensions' is out of range")
            }
            self.dimensions = count
        }
    }

    var tokens: Int { texts.reduce(0) { $0 + max(1, $1.utf8.count / 4) } }

    /// One JSON array for each text.
    var vectors: [String] {
        texts.map { "[" + Words.vector(dimensions, seed: Words.seed(of: $0.utf8)) + "]" }
    }

    /// One JSON string for each text: the vector as little-endian 32-bit floats in base64.
    var base64Vectors: [String] {
        texts.map { text in
            let numbers = Words.numbers(dimensions, seed: Words.seed(of: text.utf8))
            let bytes = numbers.map { Float($0).bitPattern.littleEndian }.withUnsafeBytes { Data($0) }
            return "\"\(bytes.base64EncodedString())\""
        }
    }
}
