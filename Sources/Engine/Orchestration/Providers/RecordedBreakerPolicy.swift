public import ClusterState

/// The policy in the replicated schema; `Providers` has a type of the same name, and the room's own name is that of a
/// type.
public typealias RecordedBreakerPolicy = BreakerPolicy
