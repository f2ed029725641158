import Digests
import JSON
import TextEncoding

/// Why a file is not a usable price list.
public struct PriceListError: Error, Sendable, CustomStringConvertible {
    public let description: String
}

/// Imported prices by `VENDOR/MODEL`. The file is JSON, with the field names of a provider's settings.
public struct PriceList: Sendable {
    typealias Key = ProviderSettings.CodingKeys
    typealias Entry = [Key: Double]

    static let validDollars = 0.0...10_000
    static let validTokens = 1.0...1_000_000_000

    static var chatFields: [(key: Key, path: WritableKeyPath<ProviderSettings, Double?>)] {
        [
            (.inputUSDPerMillionTokens, \.inputUSDPerMillionTokens),
            (.outputUSDPerMillionTokens, \.outputUSDPerMillionTokens),
            (.cachedInputUSDPerMillionTokens, \.cachedInputUSDPerMillionTokens),
            (.cacheWriteUSDPerMillionTokens, \.cacheWriteUSDPerMillionTokens),
            (.longCacheWriteUSDPerMillionTokens, \.longCacheWriteUSDPerMillionTokens),
            (.longPromptInputUSDPerMillionTokens, \.longPromptInputUSDPerMillionTokens),
            (.longPromptOutputUSDPerMillionTokens, \.longPromptOutputUSDPerMillionTokens),
        ]
    }

    private static let basicKeys = chatFields.map(\.key) + [.longPromptTokens, .embeddingUSDPerMillionTokens]
    private static let keys = basicKeys + additionalKeys
    /// Earlier releases reject unknown fields in `prices`, and ignore this member of the file.
    private static let additionalMember = "additional_prices"

    /// LiteLLM's names for the platforms and catalogue providers that it names differently.
    private static let vendors = [
        "azure": ["azure", "azure_ai"], "vertex": ["vertex_ai"], "grok": ["xai"], "glm": ["zai"], "kimi": ["moonshot"],
        "qwen": ["dashscope"], "nvidia": ["nvidia_nim"],
    ]

    var entries: [String: Entry] = [:]
    /// The checksum of the entries when they were imported.
    private var importedChecksum: String?

    public init() {}

    /// Reads what ``text`` wrote.
    public init(reading bytes: [UInt8]) throws(PriceListError) {
        let json = try Self.document(bytes)
        guard case .object(let models)? = json["prices"] else {
            throw PriceListError(description: "has no prices field; create it with amas providers import-prices")
        }
        importedChecksum = json["checksum"]?.stringValue
        var members = models.members
        if case .object(let additional)? = json[Self.additionalMember] { members += additional.members }
        for model in members {
            guard case .object(let fields) = model.value else {
                throw PriceListError(description: "\(model.name) must be an object")
            }
            for field in fields.members {
                guard let key = Self.keys.first(where: { $0.rawValue == field.name }) else {
                    throw PriceListError(description: "\(model.name): \(field.name) is not a known field")
                }
                let range = Self.range(of: key)
                guard let value = field.value.numberValue, range.contains(value) else {
                    let lowest = range == Self.validFactors ? "\(range.lowerBound)" : "\(Int(range.lowerBound))"
                    let bounds = "\(lowest) to \(Int(range.upperBound))"
                    throw PriceListError(description: "\(model.name): \(field.name) must be \(bounds)")
                }
                entries[model.name, default: [:]][key] = value
            }
        }
    }

    public var count: Int { entries.count }

    /// Whether a list that was read differs from what the importer wrote.
    public var isEdited: Bool { importedChecksum != Self.checksum(of: lines(Self.keys)) }

    /// One model per line, in a stable order, so that two imports can be compared with `diff`.
    public var text: String {
        let additional = lines(Self.additionalKeys)
        let rest = additional.isEmpty ? "" : ", \"\(Self.additionalMember)\": {\n\(additional)\n}"
        let checksum = Self.checksum(of: lines(Self.keys))
        return "{\"checksum\": \"\(checksum)\", \"prices\": {\n\(lines(Self.basicKeys))\n}\(rest)}"
    }

    /// Keeps a model that has left the source list from becoming free. Returns the number of entries added.
    public mutating func keepMissingEntries(of previous: PriceList) -> Int {
        let before = count
        entries.merge(previous.entries) { current, _ in current }
        return count - before
    }

    private func lines(_ keys: [Key]) -> String {
        func written(_ value: JSONValue) -> String { String(decoding: value.written(), as: UTF8.self) }
        return entries.sorted { $0.key < $1.key }.compactMap { name, entry -> String? in
            let fields = keys.compactMap { key in
                entry[key].map { JSONObject.Member(name: key.rawValue, value: .number($0)) }
            }
            return fields.isEmpty ? nil : "\(written(.string(name))): \(written(.object(JSONObject(fields))))"
        }.joined(separator: ",\n")
    }

    private static func checksum(of text: String) -> String { Hexadecimal.text(Digest.sha256(Array(text.utf8))) }

    static func range(of key: Key) -> ClosedRange<Double> {
        if factorKeys.contains(key) { return validFactors }
        return key == .longPromptTokens ? validTokens : validDollars
    }

    static func document(_ bytes: [UInt8]) throws(PriceListError) -> JSONObject {
        let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]
        let text = bytes.starts(with: byteOrderMark) ? Array(bytes.dropFirst(byteOrderMark.count)) : bytes
        let node: JSONNode
        do {
            node = try JSONReader.read(text, limits: .lenient)
        } catch {
            throw PriceListError(description: "is not valid JSON: \(error.explanation)")
        }
        guard case .object(let object) = JSONValue(node) else {
            throw PriceListError(description: "is not a JSON object")
        }
        return object
    }

    /// Adds the prices that the operator has not set.
    /// - Parameter resolved: the same settings with the catalogue's defaults, which may supply the model.
    func fill(_ settings: inout ProviderSettings, resolved: ProviderSettings) {
        let owner = resolved.platform ?? resolved.id ?? ""
        func find(_ model: String?) -> Entry? {
            guard let model else { return nil }
            return (Self.vendors[owner] ?? [owner]).compactMap { entries["\($0)/\(model)"] }.first
        }
        if settings.embeddingUSDPerMillionTokens == nil {
            settings.embeddingUSDPerMillionTokens = find(resolved.embeddingModel)?[.embeddingUSDPerMillionTokens]
        }
        var entry = find(resolved.model) ?? find(resolved.modelName)
        if let id = resolved.priceID {
            entry = entries[id]
            if entry?[.inputUSDPerMillionTokens] == nil {
                settings.unreadableFields["price_id"] = "\"\(id)\" is not a chat model in the file providers_prices"
            }
        }
        guard let entry, settings.inputUSDPerMillionTokens == nil else { return }
        for (key, path) in Self.chatFields where settings[keyPath: path] == nil { settings[keyPath: path] = entry[key] }
        for key in Self.additionalKeys where settings.additionalPrices[key] == nil {
            settings.additionalPrices[key] = entry[key]
        }
        if settings.longPromptTokens == nil { settings.longPromptTokens = entry[.longPromptTokens].map { Int($0) } }
    }
}
