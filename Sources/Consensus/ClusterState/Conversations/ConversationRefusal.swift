/// Why a conversation rejects a command. The raw values are part of the stored format.
public enum ConversationRefusal: UInt64, Sendable {
    case unknown = 1
    case busy = 2
    case tooManyTurns = 3
    /// The byte budget of conversations, or the owner's share of it, is used up.
    case full = 4
    /// A turn cannot be executed again.
    case rerun = 5
    /// A turn cannot be resumed after another one has started.
    case superseded = 6

    public var explanation: String {
        switch self {
        case .unknown: "conversation not found"
        case .busy: "the conversation has an unfinished turn, and if_busy is reject"
        case .tooManyTurns:
            "the conversation has \(ConversationLimits.openTurns) unfinished turns; wait for some, or cancel them"
        case .full:
            "conversations have used up their memory budget, or this owner's share of it; delete some, or raise the "
                + "cluster setting admission_limit_bytes"
        case .rerun: "a turn of a conversation cannot be executed again or replayed; resume it, or send a new message"
        case .superseded: "the turn cannot be resumed, because its conversation has moved on; send a new message"
        }
    }
}
