/// What a header `Authorization: Bearer <token>` brings (RFC 6750 §2.1).
struct BearerToken {
    let text: Substring

    /// Nil for another scheme, and for none.
    init?(_ authorization: String) {
        let parts = authorization.split(separator: " ", maxSplits: 1)
        guard parts.count == 2, parts[0].lowercased() == "bearer" else { return nil }
        text = parts[1].drop { $0 == " " }
        if text.isEmpty { return nil }
    }
}
