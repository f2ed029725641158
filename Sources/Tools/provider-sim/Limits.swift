/// What the stand-in takes and keeps.
enum Limits {
    /// A longer request is answered with 413.
    static let bodyBytes = 1 << 20
    static let jsonDepth = 64
    static let schemaDepth = 16
    /// Items that `minItems` can request in a schema example, multiplied over nested arrays.
    static let exampleItems = 1_000
    /// Requests of one connection that wait for their turn; with more it is closed.
    static let waitingRequests = 64
    /// Names of providers; calls of others are answered with 404.
    static let providers = 1_000
    /// Calls that `GET /control/{provider}/calls` remembers.
    static let rememberedCalls = 1_000
    /// Keys that are counted apart; the calls with others are counted under `other`.
    static let countedKeys = 1_000
    static let tokens = 100_000
    /// Any wait that a behaviour names.
    static let milliseconds = 3_600_000
    static let faults = 100
    static let replies = 100
    static let dimensions = 4_096
}
