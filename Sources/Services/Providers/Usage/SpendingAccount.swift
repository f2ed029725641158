/// Who pays for a call.
public struct SpendingAccount: Sendable {
    public var tenant: String
    public var principal: String
    /// The ID of the API key that made the call or started its task.
    public var keyID: String?
    public var attribution: Attribution?

    public init(tenant: String = "default", principal: String) {
        self.tenant = tenant
        self.principal = principal
    }

    var quotas: [Quota] { attribution?.quotas ?? [] }
    var requiresPrices: Bool { quotas.contains { $0.limits.requiresPrices } }

    /// Whether the limits of the account's keys and team allow the model with this name.
    public func allows(model: String) -> Bool { quotas.allSatisfy { $0.limits.allows(model: model) } }

    /// The limits may list a chat model under either of its names.
    public func allows(chatModelOf provider: ProviderConfiguration) -> Bool {
        if requiresPrices, !provider.price(of: .unary).isKnown { return false }
        return quotas.allSatisfy {
            $0.limits.allows(model: provider.model) || $0.limits.allows(model: provider.modelName)
        }
    }
}

/// What else a call is booked to, and the limits that apply. A class, because a request copies its account often.
public final class Attribution: Sendable {
    /// The step of a task that makes the call.
    public struct Step: Sendable {
        public let taskID: String
        public let agent: String
        /// The key that has claimed the step.
        public let workerKeyID: String?
        /// The version of the step's worker.
        public let version: String?
        /// Groups the spans of a conversation's turns. Outside of conversations, it is the task's ID.
        public let conversationID: String
        /// The keyed digest of the task's customer.
        public var customer: String?

        public init(
            taskID: String, agent: String, workerKeyID: String?, version: String? = nil, conversationID: String? = nil
        ) {
            self.conversationID = conversationID ?? taskID
            self.taskID = taskID
            self.agent = agent
            self.workerKeyID = workerKeyID
            self.version = version
        }
    }

    public let team: String?
    public let step: Step?
    public let tags: [String]
    let quotas: [Quota]

    public init(team: String? = nil, step: Step? = nil, tags: [String] = [], quotas: [Quota] = []) {
        self.team = team
        self.step = step
        self.tags = tags
        self.quotas = quotas
    }
}
