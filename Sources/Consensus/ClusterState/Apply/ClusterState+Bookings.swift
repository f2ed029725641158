import Raft
import SwiftProtobuf

/// Remembers a node's costs beyond its session, so that its next boot can repeat them (`design/state.md` 16).
extension ClusterState {
    /// Runs a command that carries a cost, unless a command with the same booking was accepted.
    mutating func once(for booking: Booking, _ perform: (inout ClusterState) -> Outcome) -> Outcome {
        guard let key = entry.session.map({ NumberKey($0.node.rawValue) }), var bookings = tables.nodes[key]?.bookings
        else { return .rejected(.unknownNode) }
        if booking.id < bookings.floor || bookings.applied.contains(booking.id) { return .done(count: 0) }
        let outcome = perform(&self)
        if case .rejected = outcome { return outcome }
        guard var node = tables.nodes[key] else { return outcome }
        let floor = max(bookings.floor, min(booking.floor, booking.id))
        let applied = bookings.applied.filter { $0 >= floor } + [booking.id]
        bookings.floor = floor
        bookings.applied = Array(applied.suffix(Int(limits.sessionWindow)))
        node.bookings = bookings
        tables.nodes.put(node, at: key, &entry.changes)
        return outcome
    }
}

extension BookingID: Comparable {
    public static func < (left: BookingID, right: BookingID) -> Bool {
        (left.bootID, left.number) < (right.bootID, right.number)
    }
}
