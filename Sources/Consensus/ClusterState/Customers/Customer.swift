import SwiftProtobuf

extension Customer {
    public static let labelBytes = 256

    public init(_ label: String, user: String, team: String) {
        self.init()
        self.label = label
        self.user = user
        self.team = team
    }

    /// The customer of a conversation with this name.
    public init(_ label: String, of name: ConversationName) { self.init(label, user: name.user, team: name.team) }

    public var ownership: Ownership { Ownership(owner: user, team: team) }

    /// Finds the customer's files in a store. It is deleted with them, so it needs no key.
    public func digest(tenant: String) -> String { SHA256.hash(bytes(tenant: tenant)).description }

    /// Finds a label's conversations in PostgreSQL, under all owners. It is deleted with them, so it needs no key.
    public static func digest(ofLabel label: String, tenant: String) -> [UInt8] {
        SHA256.hash(Customer(label, user: "", team: "").bytes(tenant: tenant)).bytes
    }

    /// HTTP clients remove the segments `.` and `..` from a path, so they could not erase such a customer.
    public static func isValid(label: String) -> Bool {
        (1...labelBytes).contains(label.utf8.count) && label != "." && label != ".."
            && !label.unicodeScalars.contains { $0.value < 0x20 || (0x7F...0x9F).contains($0.value) }
    }

    /// Compares bytes, because Swift's `==` takes different spellings of a character as equal.
    public func isSame(as other: Customer) -> Bool { Bytes.equal(label, other.label) && hasOwner(of: other) }

    func hasOwner(of other: Customer) -> Bool { Bytes.equal(user, other.user) && Bytes.equal(team, other.team) }

    func isValid(_ limits: Limits) -> Bool {
        Self.isValid(label: label) && user.isEmpty != team.isEmpty && user.utf8.count <= limits.principalBytes
            && team.utf8.count <= limits.identifierBytes
    }

    func bytes(tenant: String) -> [UInt8] { Array([tenant, user, team, label].joined(separator: "\0").utf8) }
}

extension ConversationRecord {
    /// Nil if it has no label.
    public var ownedCustomer: Customer? { customer.isEmpty ? nil : Customer(customer, of: name) }
}

extension ConversationTokenSpec {
    /// Nil if it has no label.
    public var ownedCustomer: Customer? { customer.isEmpty ? nil : Customer(customer, of: name) }
}
