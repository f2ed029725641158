import Digests

/// What Open Policy Agent is asked: its `input`. The same question has the same answer for a moment, so nothing in it
/// changes with every request.
public struct PolicyQuestion: Encodable, Sendable {
    public struct Subject: Encodable, Sendable {
        public var id: String
        public var tenant: String
        public var roles: [String]
    }

    public struct Resource: Encodable, Sendable {
        /// Such as `task`.
        public var type: String
        /// Nil where it is about several of a type, or a new one.
        public var id: String?
        /// Who has made the task, or done what the audit chain tells; nil where it is about everybody's, or neither.
        public var owner: String?
    }

    public struct Context: Encodable, Sendable {
        /// The client's.
        public var address: String
        public var method: String
        public var path: String

        public init(address: String, method: String, path: String) {
            self.address = address
            self.method = method
            self.path = path
        }
    }

    public var subject: Subject
    /// A permission, such as `task:cancel`.
    public var action: String
    public var resource: Resource
    public var context: Context

    /// Whether somebody may do what their roles allow.
    public init(
        whether principal: Principal, may permission: Permission, toResource id: String? = nil,
        of owner: String? = nil, in context: Context
    ) {
        subject = Subject(id: principal.name, tenant: principal.tenant, roles: principal.roles.map(\.rawValue))
        action = permission.rawValue
        resource = Resource(type: String(action.prefix { $0 != ":" }), id: id, owner: owner)
        self.context = context
    }
}

extension PolicyQuestion {
    /// Of a longer one the digest stands for it: whoever asks for a path chooses its length, and identities are kept.
    private static let longestIdentityBytes = 512

    /// The same for the same question, byte by byte, and for no other: texts in UTF-8 have neither 0xFF nor 0xFE.
    var identity: [UInt8] {
        let texts: [String?] = [
            subject.id, subject.tenant, action, resource.type, resource.id, resource.owner, context.address,
            context.method, context.path,
        ]
        var bytes: [UInt8] = []
        bytes.reserveCapacity(256)
        for text in texts + subject.roles.map(Optional.some) {
            if let text { bytes += text.utf8 } else { bytes.append(0xFE) }
            bytes.append(0xFF)
        }
        return bytes.count <= Self.longestIdentityBytes ? bytes : Digest.sha256(bytes)
    }
}
