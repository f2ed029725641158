package import Access

extension Permission {
    /// Any of these lets a caller read what a task's agents have written.
    package static let forTaskContent: [Permission] = [.executeTasks, .cancelTasks, .approveSteps]
    /// Any of these lets a caller subscribe to events.
    package static let forEvents: [Permission] = [.readTasks, .readProviders, .readCluster]
}
