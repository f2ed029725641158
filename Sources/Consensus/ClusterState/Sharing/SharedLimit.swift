/// The limit of a table that users share.
///
/// The table has room for twice the limit, and a user can add to it while holding less than is still free. So one user
/// alone reaches exactly the limit, and every user leaves at least half of what the others have left.
public struct SharedLimit: Sendable {
    public let limit: Int

    public init(_ limit: Int) { self.limit = limit }

    /// For all users together.
    public var capacity: Int { 2 * limit }

    /// Whether a user can add one more.
    /// - Parameter own: the user's part of `total`. It is evaluated only once the limit is reached.
    public func admits(total: Int, own: @autoclosure () -> Int) -> Bool { total < limit || own() < capacity - total }

    /// How many a user can have beside those of the other users.
    public func allowance(others: Int) -> Int { max(0, (capacity - others + 1) / 2) }
}

/// A shared table, for reports.
public struct SharedTable {
    public let name: String
    public let limit: SharedLimit
    public let total: Int
    /// Counts the rows of a user by reading the whole table.
    public let count: (_ user: String) -> Int

    public init(name: String, limit: SharedLimit, total: Int, count: @escaping (_ user: String) -> Int) {
        self.name = name
        self.limit = limit
        self.total = total
        self.count = count
    }
}
