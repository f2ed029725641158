/// Why a conversation rejects a command. The raw values are part of the stored format.
public enum ConversationRefusal: UInt64, Sendable {
    case unknown = 1
    case busy = 2
    case tooManyTurns = 3
    case tooManyTokens = 20
    case tokenEnded = 21
    case tokenSpent = 22
    case tokenQueueFull = 23
    case tokenTooFast = 24
    /// The byte budget of conversations, or the owner's share of it, is used up.
    case full = 4
    /// A turn cannot be executed again.
    case rerun = 5
    /// A turn cannot be resumed after another one has started.
    case superseded = 6
    case stateLost = 7
    /// It has not been loaded from PostgreSQL.
    case notLoaded = 8
    case otherCustomer = 30
    case customerErasing = 31
    case tokenCannotSteer = 32
    case notRetriable = 33
    case unknownOutcome = 34
    /// An owner's change has an old revision, or meets an unfinished turn.
    case changed = 35
    /// A steering message has ended by itself, but a running or completed turn has it.
    case taken = 36

    public var explanation: String {
        switch self {
        case .unknown: "conversation not found"
        case .busy: "the conversation has an unfinished turn, and if_busy is reject"
        case .tooManyTurns:
            "the conversation has \(ConversationLimits.openTurns) unfinished turns; wait for some, or cancel them"
        case .tooManyTokens:
            "there are too many conversation tokens; give them fewer seconds, or wait until some expire"
        case .tokenEnded: "the conversation token has ended"
        case .tokenSpent: "the conversation token has used up its budget or its messages"
        case .tokenQueueFull: "the conversation token has too many unfinished turns; wait for a reply"
        case .tokenTooFast: "the conversation token sends messages too fast"
        case .full:
            "conversations have used up their memory budget, or this owner's share of it; delete some, or raise the "
                + "cluster setting admission_limit_bytes"
        case .rerun: "a turn of a conversation cannot be executed again or replayed; resume it, or send a new message"
        case .superseded: "the turn cannot be resumed, because its conversation has moved on; send a new message"
        case .stateLost:
            "the conversation may have lost turns in a restore or a failover of PostgreSQL; continue from its older "
                + "state with amas conversations accept-loss, or delete it"
        case .notLoaded: "the conversation is waiting to be loaded from PostgreSQL"
        case .otherCustomer:
            "the conversation has another customer or none; it keeps its first one, and an agent reaches one without a "
                + "customer only as shared"
        case .customerErasing: "the customer is being erased; send the request again when that has finished"
        case .tokenCannotSteer: "the conversation token was created without steer"
        case .notRetriable: "only a failed or cancelled turn can be retried, and only until a later turn has completed"
        case .unknownOutcome:
            "the turn may have had an effect that must not repeat; check that and send a new message, or, if it is the "
                + "newest turn and has failed, settle the outcome with amas task resume"
        case .taken: "another turn has taken this message, so it would be handled twice"
        case .changed: "the conversation has changed since that revision, or has an unfinished turn; read it again"
        }
    }
}
