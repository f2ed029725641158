/// A month in UTC. The holder of a quota has one spending row for each.
public struct CalendarMonth: Sendable {
    /// The tenants with such rows end with this, which is `Quota.tenantSuffix`.
    private static let tenantSuffix = ".quotas"
    private static let daysIn400Years = 146_097
    private static let daysFromMarchOfYearZeroTo1970 = 719_468

    /// Such as 203001 for January 2030.
    public let number: Int

    /// Counts years from March, so that a leap day is the last day of its year.
    public init(containing wallMicroseconds: UInt64) {
        let days = Int(WallDay(containing: wallMicroseconds).rawValue) + Self.daysFromMarchOfYearZeroTo1970
        let (era, dayOfEra) = days.quotientAndRemainder(dividingBy: Self.daysIn400Years)
        let leapDays: Int = dayOfEra / 1_460 - dayOfEra / 36_524 + dayOfEra / 146_096
        let yearOfEra: Int = (dayOfEra - leapDays) / 365
        let startOfYear: Int = 365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100
        let monthsSinceMarch: Int = (5 * (dayOfEra - startOfYear) + 2) / 153
        let (carry, month) = (monthsSinceMarch + 2).quotientAndRemainder(dividingBy: 12)
        let year: Int = era * 400 + yearOfEra + carry
        number = year * 100 + month + 1
    }

    public func row(of holderID: String) -> String { "\(number)/\(holderID)" }

    /// The same holder's key in this month, if the key is that of a later month.
    func key(replacingLater key: BytesKey) -> BytesKey? {
        guard let (tenant, name) = key.tenantAndName,
            tenant.utf8.reversed().starts(with: Self.tenantSuffix.utf8.reversed())
        else { return nil }
        let parts = name.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 1)
            .map { String(decoding: $0, as: UTF8.self) }
        guard parts.count == 2, let month = Int(parts[0]), month > number else { return nil }
        return BytesKey([tenant.utf8, row(of: parts[1]).utf8])
    }
}
