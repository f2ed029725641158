import TextEncoding

extension Act {
    /// The same within what apply takes. Much of an act is what strangers have sent, and one that is refused leaves no
    /// trace.
    public var fitted: Act {
        let limits = Limits.version1
        var act = self
        act.actor = actor.isEmpty ? "(unknown)" : actor.cut(toBytes: limits.principalBytes)
        act.action = action.isEmpty ? "(unknown)" : action.cut(toBytes: limits.identifierBytes)
        act.resource = resource.cut(toBytes: limits.principalBytes)
        act.address = address.cut(toBytes: limits.addressBytes)
        act.requestID = requestID.cut(toBytes: limits.nameBytes)
        act.details = details.cut(toBytes: limits.actDetailsBytes)
        return act
    }
}
