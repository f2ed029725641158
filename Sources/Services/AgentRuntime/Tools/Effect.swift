public import AnalysisKit

/// Something that a tool does outside the cluster and that must not happen twice.
public struct Effect: Sendable, Hashable, Codable {
    /// What to do where nobody knows whether it has happened, because the node that did it is gone.
    public enum Repetition: String, Sendable, Hashable, Codable {
        /// It is done again under the same marker: whoever gets it twice takes it once.
        case idempotent
        /// It is searched for by its marker, and done again if it is not there.
        case verifiable
        /// A person decides.
        case unsafe
    }

    /// Unique within the step, and the same in every attempt at it. At most 64 bytes.
    public var key: String
    public var repetition: Repetition
    /// What happens, in words for whoever has to decide. At most 256 bytes.
    public var summary: String

    public init(key: String, repetition: Repetition, summary: String) {
        self.key = key
        self.repetition = repetition
        self.summary = summary
    }
}

/// What the cluster knows of an effect when a tool announces it.
public struct EffectNotice: Sendable, Hashable, Codable {
    public enum Past: Sendable, Hashable, Codable {
        case nothing
        /// An earlier attempt has announced it, and may have done it.
        case perhaps
        case done(outcome: String)
    }

    /// Names the effect in the world outside: the same in every attempt, and no other effect's.
    public var marker: String
    public var past: Past

    public init(marker: String, past: Past) {
        self.marker = marker
        self.past = past
    }
}

/// Where tools announce what they do outside the cluster, so that whoever runs a step again knows of it.
public protocol EffectLog: Sendable {
    /// Returns once a quorum knows of it. Only then it may happen.
    /// - Throws: `uncertain` where a person has to decide first; `cancelled` where the step is no longer this node's.
    func announce(_ effect: Effect) async throws(AgentError) -> EffectNotice
    /// - Parameter outcome: what later attempts are told. At most 256 bytes.
    func confirm(_ effect: Effect, outcome: String) async throws(AgentError)
}

/// For runs outside a cluster: nobody will run them again.
public struct UnrecordedEffects: EffectLog {
    public init() {}
    public func announce(_ effect: Effect) async throws(AgentError) -> EffectNotice {
        EffectNotice(marker: "\(effect.key)-\(UInt64.random(in: .min ... .max))", past: .nothing)
    }
    public func confirm(_ effect: Effect, outcome: String) async throws(AgentError) {}
}
