package import ClusterState

/// Takes the place of an integration's ID in the documents that are charged directly to a user.
func shareTag(of user: String) -> String { "user/\(digest(user))" }

extension Rule {
    package var holder: String { owner.name }
}

extension Schedule {
    package var holder: String { owner.name }
}

extension Integration {
    package var holder: String { createdBy }
}

extension Registry {
    func documents(of user: String, in state: ClusterState) -> some Sequence<StoredDocument> {
        state.documents(collection).lazy.filter { document in
            // A schedule's tag saves decoding the largest table.
            collection == .schedule ? document.record.tags == [user] : document.decoded(Value.self)?.holder == user
        }
    }

    func table(in state: ClusterState) -> SharedTable {
        let total: Int = state.documents(collection).count { _ in true }
        return SharedTable(name: "\(collection.rawValue)s", limit: SharedLimit(limit), total: total) { user in
            documents(of: user, in: state).count { _ in true }
        }
    }

    func requireRoom(for user: String, in state: ClusterState) throws(AutomationError) {
        let table: SharedTable = table(in: state)
        guard table.total >= limit else { return }
        // The reserve must not fill the storage that events and deliveries need.
        guard state.hasRoom(in: table, for: user), !state.exceedsShare(with: documents(of: user, in: state)) else {
            throw .conflict("there are \(table.total) \(table.name), and you have used your share; delete some first")
        }
    }
}

extension ClusterState {
    package var automationTables: [SharedTable] {
        [Rule.registry.table(in: self), Schedule.registry.table(in: self), Integration.registry.table(in: self)]
    }

    /// The bytes of events, deliveries and receipts, by the user who has their integration, callback or rule.
    package var integrationMemory: SharedTable {
        SharedTable(name: "integration_memory", limit: documentLimit, total: Int(documentBytes.used)) { user in
            self.documents(.integration).reduce(self.heldBytes(ofIntegration: shareTag(of: user))) { sum, document in
                let bytes: Int = self.heldBytes(ofIntegration: document.id)
                return bytes > 0 && document.decoded(Integration.self)?.holder == user ? sum + bytes : sum
            }
        }
    }

    var usesDocumentReserve: Bool {
        machineVersion >= Self.reservesSince && documentBytes.used >= documentBytes.limit
    }

    /// Whether the user must not submit tasks, because their events could add further deliveries.
    package func hasIntegrationBacklog(_ user: String) -> Bool {
        usesDocumentReserve && !hasRoom(in: integrationMemory, for: user)
    }

    /// Why the integration cannot get another event or delivery now. Nil if it can.
    func shareRefusal(forIntegration id: String) -> String? {
        guard usesDocumentReserve, let integration = Integration.registry.find(id, in: self)?.value,
            hasIntegrationBacklog(integration.holder)
        else { return nil }
        return "the integration's owner has used their share of the memory for events, deliveries and receipts; "
            + "enable or repair their integrations, or discard pending deliveries"
    }
}
