public import JSON

/// Something that an integration can do on its platform.
///
/// An action runs in stages, and a stage sends at most one write that may not be repeated. The end of each stage is
/// committed before the next one starts.
public struct Action: Sendable {
    public var name: String
    /// One sentence for users.
    public var summary: String
    public var parameters: [Field]
    /// The first step of a stage. Invalid input must end in `refused` at once: that is how it is validated.
    public var perform: @Sendable (ActionInput) -> Step
    /// What to do when the outcome of this stage's write is unknown.
    public var recovery: @Sendable (ActionInput) -> Recovery

    public init(
        _ name: String, _ summary: String, parameters: [Field], perform: @escaping @Sendable (ActionInput) -> Step,
        recovery: @escaping @Sendable (ActionInput) -> Recovery
    ) {
        (self.name, self.summary, self.parameters) = (name, summary, parameters)
        (self.perform, self.recovery) = (perform, recovery)
    }
}

public struct ActionInput: Sendable {
    public var config: Config
    /// A JSON object that fits the action's fields, with their defaults.
    public var parameters: JSONValue
    /// 32 hexadecimal digits that identify the delivery, the same in every attempt and stage.
    public var marker: String
    /// Seconds since 1970 before which nothing of the delivery was sent.
    public var since: Int64
    public var now: Int64
    /// What the previous stage ended with; nil in the first one.
    public var progress: JSONValue?
    /// For a request that carries a signature of its own; the core masks them in what it records.
    public var account: Account?

    public init(
        config: Config, parameters: JSONValue, marker: String, since: Int64, now: Int64, progress: JSONValue? = nil,
        account: Account? = nil
    ) {
        (self.config, self.parameters, self.marker) = (config, parameters, marker)
        (self.since, self.now, self.progress, self.account) = (since, now, progress, account)
    }

    public subscript(name: String) -> JSONValue? { parameters[name] }
}

public enum Recovery: Sendable {
    /// Repeating the stage has no second effect.
    case idempotent
    /// These reads look for the marker. They end in `done` or `next` as the write would have, in `absent`, or in
    /// `inconclusive`. If the platform refuses a read, the delivery is uncertain.
    case verifiable(Step)
    /// Only a person can decide.
    case unsafe
}

/// What happens next in an action. `then` gets only responses whose verdict is `accepted`, or whose status is in the
/// request's `expectedStatuses`.
public enum Step: Sendable {
    /// A request without an effect, whatever its method.
    case read(PlatformRequest, then: @Sendable (PlatformResponse) -> Step)
    case write(PlatformRequest, then: @Sendable (PlatformResponse) -> Step)
    /// The action has succeeded. The result is a small object; `id` and `url` name what was created.
    case done(JSONValue)
    /// The stage has succeeded, and the next one gets this small value as its `progress`.
    case next(JSONValue)
    /// The action has failed for good, and this stage has had no effect.
    case refused(String)
    /// A look-up has proved that the write did not happen.
    case absent
    /// Nothing shows whether the write happened. A look-up that lags is repeated for some minutes.
    case inconclusive(String, lags: Bool)
}
