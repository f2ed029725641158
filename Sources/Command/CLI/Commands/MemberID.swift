import ArgumentParser
import Node

/// A member's id on the command line: one that a node's configuration can have.
struct MemberID: CustomStringConvertible {
    static let range = NodeConfiguration.memberIDs

    let number: Int64
    var description: String { "\(number)" }

    init(_ argument: String) throws {
        guard let number = Int(argument), Self.range.contains(number) else {
            throw ValidationError("an ID must be from \(Self.range.lowerBound) to \(Self.range.upperBound)")
        }
        self.number = Int64(number)
    }
}
