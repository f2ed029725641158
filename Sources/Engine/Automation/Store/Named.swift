import ClusterState
import Integrations
package import JSON

/// An integration, rule or schedule: a definition that a user wrote, under an ID and a unique name.
package protocol Named: Codable, Sendable {
    var id: String { get }
    /// The fields that the user gave, as a JSON object.
    var definition: JSONValue { get }
    /// The user against whose share it counts.
    var holder: String { get }
}

extension Named {
    package var name: String { definition["name"]?.stringValue ?? "" }
    var isEnabled: Bool { definition["enabled"]?.boolValue ?? true }
}

/// A value with the document that it was read from.
struct Stored<Value: Sendable>: Sendable {
    var value: Value
    let document: StoredDocument
}

/// The documents of one kind of `Named`.
struct Registry<Value: Named>: Sendable {
    let collection: DocumentKind
    let limit: Int

    func find(_ reference: String, in state: ClusterState) -> Stored<Value>? {
        let id = { state.document(.name, "\(collection.rawValue)/\(reference)")?.decoded(String.self) }
        guard let document = state.document(collection, reference) ?? id().flatMap({ state.document(collection, $0) })
        else { return nil }
        return document.decoded().map { Stored(value: $0, document: document) }
    }

    /// - Parameter reference: an ID or a name.
    func get(_ reference: String, in state: ClusterState) throws(AutomationError) -> Stored<Value> {
        guard let found = find(reference, in: state) else { throw .notFound(collection.rawValue) }
        return found
    }

    func all(in state: ClusterState) -> [Value] { state.documents(collection).compactMap { $0.decoded() } }

    func listing(in state: ClusterState, _ json: @escaping @Sendable (Value) -> JSONValue) -> Listing {
        Listing(ids: state.documents(collection).map(\.id)) { find($0, in: state).map { json($0.value) } ?? .null }
    }

    /// Stores a new or changed value, and reserves its name.
    func save(
        _ value: Value, as record: DocumentRecord, replacing old: Stored<Value>?, in state: ClusterState
    ) throws(AutomationError) -> Transaction {
        if old == nil { try requireRoom(for: value.holder, in: state) }
        var transaction = Transaction()
        transaction.put(record, in: collection, value.id, if: .as(old?.document))
        guard old?.value.name != value.name else { return transaction }
        transaction.put(DocumentRecord(value.id), in: .name, "\(collection.rawValue)/\(value.name)", if: .absent)
        if let old { transaction.remove(.name, "\(collection.rawValue)/\(old.value.name)") }
        return transaction
    }

    func delete(_ old: Stored<Value>) -> Transaction {
        var transaction = Transaction()
        transaction.remove(collection, old.value.id, if: .as(old.document))
        transaction.remove(.name, "\(collection.rawValue)/\(old.value.name)")
        return transaction
    }

    /// Commits what `change` makes of the newest state, again if another change came between.
    /// - Returns: the ID of the first document that it changes, or that a repeated request changed.
    @discardableResult
    func change(
        on log: any AutomationLog, by caller: Caller,
        _ change: (ClusterState) async throws(AutomationError) -> Transaction
    ) async throws(AutomationError) -> String {
        for _ in 0..<5 {
            var transaction = try await change(try await log.current())
            if let key = caller.idempotency { transaction.command.idempotency = key }
            let changes = transaction.command.changes
            do throws(AutomationError) {
                let act = caller.act(on: "\(collection.rawValue)/\(changes[0].id)")
                if try await log.commit(transaction, act: act) { return changes[0].id }
            } catch .rejected(.repeated(let id)) {
                return id
            }
            let names = changes.filter { $0.collection == DocumentKind.name.rawValue && $0.hasRecord }
            if names.contains(where: { log.state.document(.name, $0.id) != nil }) {
                throw .conflict("another \(collection.rawValue) has this name")
            }
        }
        throw .contended
    }
}

extension Field {
    static let uniqueName = Field("name", .text, "Unique. Routes accept it in place of the ID.", required: true)
    static let team = Field("team", .text, "Default: the caller's team, if the caller has exactly one. Null: no team.")
    static let enabled = Field("enabled", .flag, "False pauses it.", default: true)
}

extension [Field] {
    func faults(inBody body: JSONValue) -> [FieldFault] {
        faults(in: body, named: "").map { FieldFault(String($0.field.dropFirst()), $0.message) }
    }

    /// Checks a request body that defines a `Named`.
    func checkDefinition(_ body: JSONValue) throws(AutomationError) {
        var faults = faults(inBody: body)
        if let name = body["name"]?.stringValue, !name.isEmpty,
            name.utf8.count > 100 || name.utf8.contains(where: { $0 < 0x20 || $0 == UInt8(ascii: "/") })
                || name.allSatisfy({ " .".contains($0) })
                || [DocumentName.tasks, "webhooks", Delivery.callback].contains(name)
        {
            faults.append(
                FieldFault(
                    "name",
                    "must be at most 100 bytes without slashes or control characters, and not tasks, webhooks or callback"
                ))
        }
        if body.written().count > 64 << 10 { faults.append(FieldFault("body", "must be at most 64 KiB")) }
        try faults.check()
    }
}
