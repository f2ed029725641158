import APICore
import JSON

/// One element of a flush, read only as far as its order needs. The handler of its call validates the body.
struct FlushOperation: Sendable {
    enum Kind: String, CaseIterable {
        case emit, checkpoint, spawn, send, wait, complete
    }

    private static let kinds = Kind.allCases.map(\.rawValue)
    private static let largeFields = [
        "value", "error", "result", "output", "conversation", "lines", "task", "message", "children", "approval",
        "writes", "values",
    ]

    let kind: Kind
    let body: [UInt8]
    let lease: String
    private let name: String?

    init(_ element: ArraySlice<UInt8>, at place: Int, _ limits: APILimits) throws(Problem) {
        let text = Array(element)
        let members = try JSONNode.body(text, limits, opaque: Self.kinds).members
        guard members.count == 1, let kind = Kind(rawValue: members[0].name) else {
            throw .invalid("operations[\(place)]", "must have exactly one of \(Self.kinds.joined(separator: ", "))")
        }
        let body = Array(text[members[0].value.range])
        var head = try JSONNode.body(body, limits, opaque: Self.largeFields).node
        if kind == .emit, let writes = head["writes"], case .array = writes.value,
            let first = RawJSON.elements(of: body[writes.range]).first
        {
            head = try JSONNode.body(Array(first), limits, opaque: Self.largeFields).node
        }
        guard let lease = head["lease"]?.stringValue else { throw .invalid("operations[\(place)]", "needs a lease") }
        self.kind = kind
        self.body = body
        self.lease = lease
        name = head["name"]?.stringValue
    }

    /// Whether it cannot share an entry with this earlier operation of its lease, because a handler reads the state
    /// between the two.
    func mustFollowCommit(of earlier: FlushOperation) -> Bool {
        switch kind {
        case .emit: earlier.kind == .emit
        case .complete: earlier.kind == .wait
        case .checkpoint, .spawn, .send, .wait: earlier.name == name
        }
    }

    var mayReadyStep: Bool {
        switch kind {
        case .spawn, .send, .complete: true
        case .emit, .checkpoint, .wait: false
        }
    }
}
