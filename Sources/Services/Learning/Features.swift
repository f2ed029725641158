import Glibc

/// What is known about a step when its task is submitted.
public struct Features: Sendable, Equatable {
    public var taskType: String
    public var agent: String
    public var user: String
    /// The provider that is called first; empty if none is available.
    public var provider: String = ""
    public var inputBytes: Double = 0
    public var planSteps: Double = 1
    /// From 0 to 1.
    public var complexity: Double = 0
    /// Running and queued tasks per slot.
    public var load: Double = 0
    /// The share of providers whose circuit breaker is not closed.
    public var openBreakers: Double = 0
    /// From 1 (most urgent) to 10.
    public var priority: Double = 5

    public init(taskType: String, agent: String, user: String) {
        (self.taskType, self.agent, self.user) = (taskType, agent, user)
    }

    /// Centred on 3 KB.
    var logSize: Double { log1p(inputBytes) - 8 }
    /// Overload beyond this tells the models nothing more.
    var boundedLoad: Double { min(load, 2) }
}

/// How a step ended.
public struct StepResult: Sendable, Equatable {
    public var succeeded: Bool
    public var seconds: Double
    /// Whether the task's deadline stopped the step.
    public var timedOut: Bool = false
    public var costUSD: Double = 0
    /// The result's own score, from 0 to 1.
    public var quality: Double?

    public init(succeeded: Bool, seconds: Double) {
        (self.succeeded, self.seconds) = (succeeded, seconds)
    }
}

/// The hashed names of a step's categories. Stored models depend on these values.
struct FeatureKeys {
    let type: UInt64
    let agent: UInt64
    let user: UInt64
    let provider: UInt64

    init(_ features: Features) {
        func hash(_ text: String, _ kind: UInt64) -> UInt64 {
            text.utf8.reduce(0xCBF2_9CE4_8422_2325 &+ kind) { ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01B3 }
        }
        (type, agent) = (hash(features.taskType, 1), hash(features.agent, 2))
        (user, provider) = (hash(features.user, 3), hash(features.provider, 4))
    }

    /// The agent on this task type.
    var cell: UInt64 { Self.cross(type, agent) }
    /// The agent with this provider.
    var runner: UInt64 { Self.cross(agent, provider) }

    static func cross(_ first: UInt64, _ second: UInt64) -> UInt64 { (first &* 0x9E37_79B9_7F4A_7C15) ^ second }
}
