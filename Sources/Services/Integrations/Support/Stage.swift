import Egress
import FoundationEssentials
import JSON
import TextEncoding

/// One stage of an action: its first step, and what to do if the outcome of its write is unknown.
struct Stage {
    /// A look-up that has more pages than this is inconclusive.
    static let maximumPages: Int = 100
    /// The most that an action returns of a platform's data.
    static let resultBytes: Int = 16 << 10

    var step: Step
    var recovery: Recovery

    init(_ step: Step, _ recovery: Recovery) { (self.step, self.recovery) = (step, recovery) }
}

/// Invalid input, which ends an action in `refused`.
struct Refusal: Error {
    var message: String

    init(_ message: String) { self.message = message }
}

extension Action {
    init(
        _ name: String, _ summary: String, _ parameters: [Field],
        stage: @escaping @Sendable (ActionInput) throws -> Stage
    ) {
        self.init(
            name, summary, parameters: parameters, perform: { input in .checking { try stage(input).step } },
            recovery: { (try? stage($0))?.recovery ?? .unsafe })
    }
}

extension Step {
    static func checking(_ step: () throws -> Step) -> Step {
        do { return try step() } catch { return .refused((error as? Refusal)?.message ?? "\(error)") }
    }

    static let unreadableList: Step = .inconclusive("the platform's response is not the expected list", lags: false)
    static let tooManyPages: Step = .inconclusive("the look-up has more than \(Stage.maximumPages) pages", lags: false)
}

extension ActionInput {
    /// Nil if the parameter is absent or blank.
    func text(_ name: String) -> String? { parameters.text(name).flatMap { $0.trimmed.isEmpty ? nil : $0 } }

    func texts(_ name: String) -> [String] { parameters.list(name).compactMap(\.stringValue) }

    /// A parameter, or else the setting of the same name if `orSetting`.
    func required(_ name: String, orSetting: Bool = false) throws -> String {
        if let value = text(name) ?? (orSetting ? config.text(name) : nil) { return value }
        throw Refusal("parameters.\(name) is required" + (orSetting ? " unless config.\(name) is set" : ""))
    }

    /// Where a look-up starts, in seconds since 1970. It allows for a platform's clock that is behind.
    var lookupStart: Int64 { max(0, since - 600) }

    /// The same in ISO 8601.
    var lookupStartText: String { Date.ISO8601FormatStyle().format(Date(timeIntervalSince1970: Double(lookupStart))) }
}

extension Config {
    func text(_ name: String) -> String? { values.text(name) }
}

extension Account {
    /// Nil if the credential is absent or empty.
    subscript(name: String) -> Secret? { credentials[name].flatMap { $0.isEmpty ? nil : $0 } }
}

extension String {
    /// A path with a query of the fields that are not nil.
    func withQuery(_ fields: KeyValuePairs<String, String?>) -> String {
        let query = PercentEncoding.form(fields.compactMap { name, value in value.map { (name, $0) } })
        return query.isEmpty ? self : self + (contains("?") ? "&" : "?") + query
    }
}
