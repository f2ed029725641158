import CPCRE2

/// A `pattern` of a schema, compiled: regular expressions as ECMAScript has them.
///
/// Both pattern and text come from others, so the search is bounded: PCRE2 gives up after a number of steps.
final class RegularExpression {
    private let code: OpaquePointer
    private let context: OpaquePointer
    private let match: OpaquePointer

    /// - Parameter steps: after which a search gives up.
    /// - Returns: nil for what is no regular expression.
    init?(_ pattern: String, steps: Int) {
        guard let rules = pcre2_compile_context_create_8(nil) else { return nil }
        defer { pcre2_compile_context_free_8(rules) }
        pcre2_set_compile_extra_options_8(rules, UInt32(PCRE2_EXTRA_ALT_BSUX))
        let options =
            UInt32(PCRE2_UTF) | UInt32(PCRE2_DOLLAR_ENDONLY) | UInt32(PCRE2_ALT_BSUX) | UInt32(PCRE2_ALLOW_EMPTY_CLASS)
            | UInt32(PCRE2_MATCH_UNSET_BACKREF)
        let bytes = Array(pattern.utf8)
        var (error, offset): (Int32, Int) = (0, 0)
        guard let code = pcre2_compile_8(bytes, bytes.count, options, &error, &offset, rules) else { return nil }
        guard let context = pcre2_match_context_create_8(nil), let match = pcre2_match_data_create_8(1, nil) else {
            pcre2_code_free_8(code)
            return nil
        }
        pcre2_set_match_limit_8(context, UInt32(clamping: steps))
        (self.code, self.context, self.match) = (code, context, match)
    }

    deinit {
        pcre2_match_data_free_8(match)
        pcre2_match_context_free_8(context)
        pcre2_code_free_8(code)
    }

    /// True where the pattern occurs in a text; nil where that took too long to find out.
    func occurs(in text: String) -> Bool? {
        let bytes = Array(text.utf8)
        let result = pcre2_match_8(code, bytes, bytes.count, 0, 0, match, context)
        if result >= 0 { return true }
        return result == PCRE2_ERROR_NOMATCH ? false : nil
    }
}
