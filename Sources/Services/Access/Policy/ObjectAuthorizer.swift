public import ClusterState

/// Decides whether a caller may see or control an object that has an owner. Routes, lists, event streams and rules all
/// use `decide`, which applies teams, roles and the operator's policy in this order.
public struct ObjectAuthorizer: Sendable {
    public struct Request: Sendable {
        let permission: Permission
        let id: String?
        let object: Ownership
        let context: PolicyQuestion.Context

        /// - Parameter id: nil for all objects with this ownership.
        public init(
            _ permission: Permission, on id: String? = nil, of object: Ownership, in context: PolicyQuestion.Context
        ) {
            self.permission = permission
            self.id = id
            self.object = object
            self.context = context
        }

        /// The request that reading the task, or the list of tasks, would make.
        public static func readingTask(_ id: String? = nil, of object: Ownership, from address: String) -> Request {
            let path = id.map { "/api/v1/tasks/\($0)" } ?? "/api/v1/tasks"
            return Request(.readTasks, on: id, of: object, in: .init(address: address, method: "GET", path: path))
        }

        fileprivate func question(for caller: Principal) -> PolicyQuestion {
            let owner = object.isOwned(by: caller.name) ? caller.name : object.owner
            return PolicyQuestion(whether: caller, may: permission, toResource: id, of: owner, in: context)
        }
    }

    public enum Decision: Sendable {
        case allowed
        /// The object is outside the caller's teams, so it is reported as missing.
        case hidden
        /// The caller's roles allow this only for the caller's own objects.
        case notOwner
        case deniedByPolicy
    }

    private let policy: PolicyAgent?
    private let count: @Sendable ([Bool]?) -> Void

    /// - Parameter count: receives the policy's decisions, or nil if it was unavailable.
    public init(policy: PolicyAgent?, count: @escaping @Sendable ([Bool]?) -> Void = { _ in }) {
        self.policy = policy
        self.count = count
    }

    /// False if the caller may read every task, so that a list needs no decisions.
    public func restricts(_ caller: Principal) -> Bool { policy != nil || caller.scope != nil }

    /// One decision for each request. Whether the caller has the permission at all is checked by the route.
    public func decide(_ requests: [Request], for caller: Principal) async throws(PolicyAgent.Unavailable) -> [Decision]
    {
        var decisions = requests.map { Self.decideWithoutPolicy($0, for: caller) }
        guard let policy else { return decisions }
        let open = decisions.indices.filter { decisions[$0] == .allowed }
        do throws(PolicyAgent.Unavailable) {
            let answers = try await policy.decisions(on: open.map { requests[$0].question(for: caller) })
            count(answers)
            for (index, isAllowed) in zip(open, answers) where !isAllowed { decisions[index] = .deniedByPolicy }
        } catch {
            count(nil)
            throw error
        }
        return decisions
    }

    /// The same decision without waiting. Nil until `decide` has queried the policy.
    /// - Parameter grace: how much longer than usual a cached decision counts.
    public func allows(_ request: Request, for caller: Principal, grace: Duration) -> Bool? {
        guard Self.decideWithoutPolicy(request, for: caller) == .allowed else { return false }
        guard let policy else { return true }
        return policy.known(request.question(for: caller), grace: grace)
    }

    private static func decideWithoutPolicy(_ request: Request, for caller: Principal) -> Decision {
        guard caller.reaches(request.object) else { return .hidden }
        return request.permission == .readTasks || caller.controls(request.object) ? .allowed : .notOwner
    }
}
