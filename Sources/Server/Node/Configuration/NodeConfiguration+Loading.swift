import Egress
import FoundationEssentials
import Providers
import TextEncoding

extension NodeConfiguration {
    /// Validates the settings against this process's files and environment.
    public static func load(_ sources: ConfigurationSources) throws(CommandFailure) -> NodeConfiguration {
        do throws(ConfigurationError) {
            return try NodeConfiguration(
                sources, secret: secret, canRead: { FileManager.default.isReadableFile(atPath: $0) })
        } catch {
            throw CommandFailure(code: .usage, message: error.description)
        }
    }

    private static func secret(_ reference: SecretReference) -> Secret? {
        let text: String? =
            switch reference {
            case .environment(let name): ProcessInfo.processInfo.environment[name]
            case .file(let path): try? String(contentsOfFile: path, encoding: .utf8)
            }
        return text.map { Secret($0.trimmed) }
    }
}
