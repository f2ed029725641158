public import Postgres

/// What AMAS needs of a database, besides the server version, which every connection checks.
public struct DatabaseRequirements: Sendable {
    public struct Fault: Equatable, Sendable {
        public let problem: String
        public let advice: String
    }

    private static let query: String = """
        SELECT current_setting('server_encoding') AS encoding, current_user::text AS role,
            coalesce(has_schema_privilege(current_schema(), 'CREATE'), false) AS may_create,
            to_regclass('projection') IS NOT NULL AS has_tables
        """

    /// Why some text cannot be stored; nil if all can.
    public let encodingFault: Fault?
    /// Why this role cannot run migrations; nil if it can.
    public let privilegeFault: Fault?
    /// Whether the database has been migrated before.
    public let hasTables: Bool

    public init(of pool: PostgresPool) async throws(StorageError) {
        let (encoding, role, mayCreate): (String, String, Bool)
        do throws(PostgresError) {
            let row = try await pool.query(Self.query, operation: "storage_requirements")[0]
            (encoding, role) = (try row.decode("encoding"), try row.decode("role"))
            (mayCreate, hasTables) = (try row.decode("may_create"), try row.decode("has_tables"))
        } catch {
            throw StorageError(error)
        }
        // SQL_ASCII stores the bytes of UTF-8 as they come.
        encodingFault =
            ["UTF8", "SQL_ASCII"].contains(encoding)
            ? nil
            : Fault(
                problem: "the database's encoding is \(encoding), which cannot store all text",
                advice: "use a database created with ENCODING 'UTF8'; move existing data with pg_dump and pg_restore")
        privilegeFault =
            mayCreate
            ? nil
            : Fault(
                problem: "the role \(role) may not create tables",
                advice: "make it the owner of the database, grant it CREATE on the schema, or set postgres.owner_url")
    }

    /// A database that is in use stays in use whatever its encoding: refusing it would stop all writes.
    func check() throws(StorageError) {
        guard let fault = privilegeFault ?? (hasTables ? nil : encodingFault) else { return }
        throw .failed(reason: "\(fault.problem): \(fault.advice)")
    }
}
