/// What a script can tell apart.
public enum FailureCode: Int32, Sendable {
    case failed = 1
    case usage = 2
    case degraded = 3
    case noQuorum = 4
    case timeout = 5
    case access = 6
}

/// Ends the command with a sentence for the person and a code for the script.
public struct CommandFailure: Error {
    public var code: FailureCode
    public var message: String
    /// The cluster does it only for somebody who has just logged in.
    public var needsFreshLogin = false
    /// The code of the problem document that the cluster has returned, such as `wrong_state`.
    public var problem: String?

    public init(code: FailureCode, message: String, needsFreshLogin: Bool = false) {
        self.code = code
        self.message = message
        self.needsFreshLogin = needsFreshLogin
    }
}

extension CommandFailure {
    /// Makes a sentence of whatever the body throws.
    public static func reporting<Value>(_ body: () throws -> Value) throws(CommandFailure) -> Value {
        do {
            return try body()
        } catch {
            throw CommandFailure(code: .failed, message: "\(error)")
        }
    }
}
