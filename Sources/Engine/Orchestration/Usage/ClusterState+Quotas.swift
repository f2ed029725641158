public import ClusterState
import FoundationEssentials
import JSON
public import Providers
import SwiftProtobuf
public import Telemetry

/// Quotas are documents. Their usage is counted in the spending table, in one row for each holder and month.
extension ClusterState {
    private static let quotaCollection = "quota"

    public func quota(of holder: Quota.Holder, tenant: String) -> Quota? {
        document(tenant, Self.quotaCollection, holder.id).map { Quota(of: holder, $0.record) }
    }

    /// The quota with its current limits. The running requests of a revoked key keep its last ones.
    func refreshed(_ quota: Quota, tenant: String) -> Quota {
        guard let record = document(tenant, Self.quotaCollection, quota.holder.id)?.record else {
            return isRevoked(quota.holder, tenant: tenant) ? quota : Quota(of: quota.holder)
        }
        return record.revision == quota.revision ? quota : Quota(of: quota.holder, record)
    }

    /// Sorted by holder.
    public func quotas(tenant: String) -> [Quota] {
        documents(tenant, Self.quotaCollection).compactMap { document in
            Quota.Holder(id: document.id).map { Quota(of: $0, document.record) }
        }
    }

    /// Whether the key, or one of its user's teams, has limits.
    public func isLimited(key: String, teams: [String], tenant: String) -> Bool {
        ([.key(key)] + teams.map(Quota.Holder.team)).contains { quota(of: $0, tenant: tenant) != nil }
    }

    /// A key that has only expired can still have tasks and schedules, so it keeps its quota.
    public func isRevoked(_ holder: Quota.Holder, tenant: String) -> Bool {
        guard case .key(let id) = holder else { return false }
        return currentKey(for: id, tenant: tenant) != id
            || revocation(of: Grant(user: "", apiKey: id), tenant: tenant, needing: .user) != nil
    }

    /// The command that stores a quota, or removes one without limits. It is stale if the quota has changed meanwhile.
    public func storing(_ quota: Quota, tenant: String) -> Command.OneOf_Body {
        var change = DocumentChange()
        change.collection = Self.quotaCollection
        change.id = quota.holder.id
        change.isConditional = true
        change.observedRevision = document(tenant, change.collection, change.id)?.record.revision ?? 0
        if quota.limits != UsageLimits() { change.record.body = Data(quota.encoded) }
        return .documentsChanged(.with { $0.changes = [change] })
    }

    public func used(by holder: Quota.Holder, tenant: String, at now: WallTime) -> Quota.Used {
        let month = spendingMonth(at: now)
        var used = Quota.Used()
        used.month = month.number
        guard let record = spending(tenant: tenant + Quota.tenantSuffix, principal: month.row(of: holder.id)) else {
            return used
        }
        used.today = MicroUSD(Int64(clamping: record.microUSD(on: spendingDay(at: now))))
        used.thisMonth = MicroUSD(Int64(clamping: record.totalMicroUsd))
        used.tokens = Int(clamping: record.inputTokens &+ record.outputTokens)
        return used
    }

    /// The log's time stands still while all calls are refused, and a new day must begin nevertheless.
    func spendingDay(at now: WallTime) -> WallDay {
        WallDay(containing: clock(atWall: UInt64(clamping: now.microsecondsSince1970)).latest)
    }

    /// The month ignores a jump until it has settled, so that a wrong clock does not renew the monthly limits.
    func spendingMonth(at now: WallTime) -> CalendarMonth {
        CalendarMonth(containing: clock(atWall: UInt64(clamping: now.microsecondsSince1970)).steady)
    }
}

extension Quota {
    fileprivate init(of holder: Holder, _ record: DocumentRecord) {
        self.init(of: holder)
        revision = record.revision
        guard let body = JSONValue.read([UInt8](record.body)) else {
            // Limits that cannot be read allow nothing.
            limits.models = []
            return
        }
        limits.daily = body["daily"]?.integerValue.map { MicroUSD($0) }
        limits.monthly = body["monthly"]?.integerValue.map { MicroUSD($0) }
        limits.tokensPerMinute = body["tokens"]?.integerValue.map { Int($0) }
        limits.models = body["models"]?.arrayValue?.compactMap(\.stringValue)
        limits.requiresPrices = body["require_prices"]?.boolValue == true
        predecessors = body["predecessors"]?.arrayValue?.compactMap(\.stringValue) ?? []
    }

    fileprivate var encoded: [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("daily", limits.daily?.amount)
                json.field("monthly", limits.monthly?.amount)
                json.field("tokens", limits.tokensPerMinute)
                if let models = limits.models { json.field("models", strings: models) }
                if limits.requiresPrices { json.field("require_prices", true) }
                json.field("predecessors", strings: predecessors)
            }
        }
    }
}
