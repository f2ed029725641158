/// What apply demands of a task whatever the proposer has checked: bounds, so that no command makes the state unbounded,
/// and the properties that apply itself relies on.
extension TaskSpec {
    static let defaultPriority: UInt32 = 5

    var effectivePriority: UInt32 { priority == 0 ? Self.defaultPriority : priority }

    /// Nil if the task can be accepted.
    func rejection(_ limits: Limits, version: UInt32) -> Rejection? {
        func over(_ text: String, _ limit: Int) -> Bool { text.utf8.count > limit }
        if title.isEmpty || over(title, limits.titleBytes) { return .invalid(field: "title") }
        if over(description_p, limits.descriptionBytes) { return .invalid(field: "description") }
        if taskType.isEmpty || over(taskType, limits.taskTypeBytes) { return .invalid(field: "task_type") }
        if over(target, limits.targetBytes) { return .invalid(field: "target") }
        if over(conditions.provider, limits.nameBytes) { return .invalid(field: "conditions") }
        if priority > 10 { return .invalid(field: "priority") }
        if !TaskTags.areValid(tags) { return .invalid(field: "tags") }
        if !FileReference.areValid(files) { return .invalid(field: "files") }
        if hasCustomer, !customer.isValid(limits) { return .invalid(field: "customer") }
        if over(createdBy, limits.principalBytes) { return .invalid(field: "created_by") }
        if over(assignee, limits.principalBytes) { return .invalid(field: "assignee") }
        if over(team, limits.identifierBytes) { return .invalid(field: "team") }
        if over(apiKey, limits.credentialIDBytes) { return .invalid(field: "api_key") }
        if maxAttempts > limits.maxAttempts { return .invalid(field: "max_attempts") }
        if dependsOn.count > limits.dependencyCount { return .invalid(field: "depends_on") }
        if case .UNRECOGNIZED = strategyCode { return .invalid(field: "strategy_code") }
        if uploads.count > limits.uploadsPerSpec
            || (uploads + [secret, baselineTaskID]).contains(where: { over($0, limits.identifierBytes) })
        {
            return .invalid(field: "inputs")
        }
        if over(concurrencyKey, limits.concurrencyKeyBytes) || concurrencyKey.isEmpty != (concurrencyLimit == 0) {
            return .invalid(field: "concurrency_key")
        }
        if steps.contains(where: { over($0.queue, limits.identifierBytes) }) { return .invalid(field: "steps.queue") }
        if lineage.hasOwners, version < ClusterState.chatsSince { return .invalid(field: "lineage") }
        let lineageSince =
            lineage.callDigest.isEmpty ? ClusterState.suspensionsSince : ClusterState.derivedChildKeysSince
        if hasLineage, version < lineageSince || !lineage.isValid(limits) {
            return .invalid(field: "lineage")
        }
        if hasAutomation, !automation.isBounded(limits) { return .invalid(field: "automation") }
        let parametersBytes = version >= ClusterState.inputsSince ? limits.largeParametersBytes : limits.parametersBytes
        if let rejection = Self.rejection(parameters, "parameters", parametersBytes) { return rejection }
        if let rejection = Self.rejection(prediction, "prediction", limits.predictionBytes) { return rejection }
        return stepsRejection(limits, version, parametersBytes)
    }

    private func stepsRejection(_ limits: Limits, _ version: UInt32, _ parametersBytes: UInt64) -> Rejection? {
        guard (1...limits.stepCount).contains(steps.count) else { return .invalid(field: "steps") }
        for (ordinal, step) in steps.enumerated() {
            guard (1...limits.identifierBytes).contains(step.id.utf8.count),
                !steps[..<ordinal].contains(where: { Bytes.equal($0.id, step.id) })
            else { return .invalid(field: "steps.id") }
            guard (1...limits.identifierBytes).contains(step.agent.utf8.count) else {
                return .invalid(field: "steps.agent")
            }
            // Earlier steps only: so no plan has a cycle.
            guard step.needs.count <= ordinal, step.needs.allSatisfy({ $0 < ordinal }) else {
                return .invalid(field: "steps.needs")
            }
            // Before, such a plan would wait for ever.
            guard !step.requiresApproval || version >= ClusterState.waitingSince else {
                return .invalid(field: "steps.requires_approval")
            }
            if let rejection = Self.rejection(step.parameters, "steps.parameters", parametersBytes) {
                return rejection
            }
        }
        return nil
    }

    private static func rejection(_ payload: Payload, _ field: String, _ limit: UInt64) -> Rejection? {
        switch payload.problem(limit: limit) {
        case nil: nil
        case .tooLarge: .tooLarge(limitBytes: limit)
        case .invalid: .invalid(field: field)
        }
    }
}
