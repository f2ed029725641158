import Synchronization

// These types are classes because each is large and passes through several tasks and asynchronous frames.

/// One call to a provider.
final class AskedProvider: Sendable {
    /// The provider's place among the request's candidates.
    let position: Int
    let provider: ProviderConfiguration
    let pass: ProviderGate.Pass
    /// See ``CallPlan/failed(_:_:hadFullTime:at:)``.
    let hasFullTime: Bool
    /// Its reservation is released after the call is booked.
    let grant: AttemptFunding.Grant
    /// A further rate limit of this request pauses the model only if a probe is limited too.
    let wasLimited: Bool
    /// Set when the request calls the next provider beyond the allowance for hedges.
    let isPresumedHanging = Atomic(false)

    init(
        position: Int, provider: ProviderConfiguration, pass: ProviderGate.Pass, hasFullTime: Bool,
        grant: AttemptFunding.Grant, wasLimited: Bool
    ) {
        self.position = position
        self.provider = provider
        self.pass = pass
        self.hasFullTime = hasFullTime
        self.grant = grant
        self.wasLimited = wasLimited
    }
}

/// A call that has ended, or a stream that has begun.
final class Answered<Value: Sendable>: Sendable {
    let asked: AskedProvider
    let answer: ProviderCall.Answer<Value>

    init(asked: AskedProvider, answer: ProviderCall.Answer<Value>) {
        self.asked = asked
        self.answer = answer
    }
}

/// A successful call.
final class CallSuccess<Value: Sendable>: Sendable {
    let value: Value
    /// Not booked yet. A stream gets another record at its end.
    let record: UsageRecord
    let changes: RequestChanges

    init(value: Value, record: UsageRecord, changes: RequestChanges) {
        self.value = value
        self.record = record
        self.changes = changes
    }
}

/// The call whose response the request gets. Its pass must be returned when the response has ended.
struct Won<Value: Sendable>: Sendable {
    let asked: AskedProvider
    let success: CallSuccess<Value>
    var attempts: [ProviderAttempt] = []

    var value: Value { success.value }
    var record: UsageRecord { success.record }
    var changes: RequestChanges { success.changes }
    var provider: ProviderConfiguration { asked.provider }
    var pass: ProviderGate.Pass { asked.pass }
}
