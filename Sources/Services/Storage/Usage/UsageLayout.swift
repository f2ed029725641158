import Postgres

/// The columns that the ledger's tables have. They stay as they are until all nodes have been upgraded.
enum UsageLayout {
    /// Before migration 20.
    case basic
    case detailed

    typealias Amount = (column: String, field: WritableKeyPath<UsageAmounts, Int64>)

    /// Returns a row if the layout is `detailed`.
    static let probe = PostgresStatement(
        "SELECT 1 FROM pg_attribute WHERE attrelid = to_regclass('usage_calls') AND attname = 'cost_remainder'")

    var amounts: [Amount] {
        let basic: [Amount] = [
            ("cost_micro_usd", \.costMicroUSD),
            ("input_tokens", \.inputTokens),
            ("output_tokens", \.outputTokens),
            ("cached_input_tokens", \.cachedInputTokens),
            ("cache_write_tokens", \.cacheWriteTokens),
            ("reasoning_tokens", \.reasoningTokens),
        ]
        let details: [Amount] = [
            ("cost_remainder", \.costRemainder),
            ("estimated_calls", \.estimatedCalls),
            ("estimated_micro_usd", \.estimatedMicroUSD),
            ("estimated_remainder", \.estimatedRemainder),
            ("unpriced_calls", \.unpricedCalls),
            ("audio_input_tokens", \.audioInputTokens),
            ("audio_output_tokens", \.audioOutputTokens),
        ]
        return self == .basic ? basic : basic + details
    }

    var amountColumns: [String] { amounts.map { $0.column } }
}
