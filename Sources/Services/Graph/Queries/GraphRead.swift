import Bolt
import Postgres

/// One read, in both query languages. Both return the same rows, and both name their parameters as `$name`.
struct GraphRead {
    let sql: String
    let cypher: String
    let parameters: [String: BoltValue]

    var cypherStatement: BoltStatement { BoltStatement(cypher, parameters) }

    /// With the names replaced by positions.
    var sqlStatement: PostgresStatement {
        let parts = sql.split(separator: "$", omittingEmptySubsequences: false)
        var statement = PostgresStatement(String(parts[0]))
        for part in parts.dropFirst() {
            let name = part.prefix { $0.isLetter || $0 == "_" }
            switch parameters[String(name)] {
            case .integer(let number)?: statement.values.append(.int8(number))
            case .string(let text)?: statement.values.append(.text(text))
            case .list(let items)?: statement.values.append(.textArray(items.compactMap(\.stringValue)))
            default: preconditionFailure("$\(name) is not bound to an integer, a string or a list")
            }
            statement.sql += "$\(statement.values.count)" + part[name.endIndex...]
        }
        return statement
    }
}
