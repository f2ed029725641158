import AnalysisKit
import Integrations
import JSON

extension IntegrationPlatform {
    /// The one that an argument names; nil where it is not given.
    /// - Throws: `invalidInput`.
    static func named(_ name: String, in arguments: JSONValue) throws(AgentError) -> IntegrationPlatform? {
        guard let text = arguments[name]?.stringValue else { return nil }
        guard let platform = IntegrationPlatform(rawValue: text.lowercased()) else {
            let known = allCases.map(\.rawValue).joined(separator: ", ")
            throw .invalidInput([FieldError(field: "parameters.\(name)", message: "must be one of \(known)")])
        }
        return platform
    }

    /// The JSON schema of an argument that names one.
    static let schema: JSONValue = ["type": "string", "enum": .array(allCases.map { .string($0.rawValue) })]
}
