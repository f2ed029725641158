public import ClusterState

extension Act {
    /// The act as it may stand in the audit chain, out of which nothing can be taken later: within what apply takes, no
    /// personal data and no credential in its details, and no credential in the name of what it is about, which may be
    /// a path that somebody has typed.
    ///
    /// Names of users stay, also where they are email addresses: the chain says who did what.
    public var redacted: Act {
        var act = self
        act.details = Redactor.strict.redact(details)
        act.resource = Redactor.ofSecrets.redact(resource)
        return act.fitted
    }
}
