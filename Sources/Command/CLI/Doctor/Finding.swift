import JSON

/// Something that is unsafe or wrong, and what to do.
struct Finding: Equatable, Sendable {
    /// A setting, a file, or a part of the cluster.
    var subject: String
    var problem: String
    var advice: String

    var json: JSONValue {
        ["subject": .string(subject), "problem": .string(problem), "advice": .string(advice)]
    }
}
