/// A key that was just made: the only time that anybody sees it.
public struct NewKey: Sendable {
    /// By which it is listed and removed.
    public let id: String
    /// The whole key, for `Authorization: Bearer`.
    public let secret: String
}

extension NewKey: CustomStringConvertible, CustomReflectable {
    /// Without the secret, as is every dump.
    public var description: String { "key \(id)" }
    public var customMirror: Mirror { Mirror(self, children: []) }
}
