import Providers
import Yams

extension ProviderCatalogue {
    /// The catalogue in the binary, decoded once.
    static let shipped: Result<[ProviderSettings], any Error> = decode(String(decoding: shippedFile, as: UTF8.self))

    static func decode(_ yaml: String) -> Result<[ProviderSettings], any Error> {
        Result { try YAMLDecoder().decode([ProviderSettings].self, from: yaml) }
    }
}
