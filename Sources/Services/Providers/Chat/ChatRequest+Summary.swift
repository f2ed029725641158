extension ChatRequest {
    private static let summaryInstruction = """
        Summarize the conversation so far for a model that will continue it and will see only the user's messages and \
        your summary. Include the decisions, the work done and its results, exact names and values that are still \
        needed, and the remaining steps. Respond with the summary only.
        """

    /// Turns a conversation into the request for its summary, for a provider that cannot compact it.
    mutating func requestSummary() {
        removeTools()
        format = .text
        // Some chat templates reject two user messages in a row.
        if messages.last?.role == .user {
            messages[messages.count - 1].parts.append(.text(Self.summaryInstruction))
        } else {
            messages.append(ChatMessage(.user, Self.summaryInstruction))
        }
    }
}
