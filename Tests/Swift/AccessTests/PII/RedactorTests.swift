import Testing

@testable import Access

@Suite("Redactor")
struct RedactorTests {
    private let text = "card 4111111111111111 of john@example.com, key ghp_" + String(repeating: "a1B2", count: 9)

    @Test("each kind has its own treatment")
    func treatments() {
        let redactor = Redactor(salt: [1]) { kind in
            switch kind {
            case .creditCard: .mask
            case .email: .keep
            default: .replace
            }
        }
        #expect(redactor.redact(text) == "card ****1111 of john@example.com, key <API_KEY>")
        #expect(Redactor { _ in .mask }.redact(text) == "card ****1111 of ****.com, key ****")
    }

    @Test("a hash tells that two are the same, and who has another salt cannot compare")
    func hashes() {
        let (one, other) = (Redactor(salt: [1]) { _ in .hash }, Redactor(salt: [2]) { _ in .hash })
        let hashes = one.redact("a@example.com b@example.com a@example.com").split(separator: " ")
        #expect(hashes.count == 3 && hashes[0] == hashes[2] && hashes[0] != hashes[1])
        #expect(hashes[0].hasPrefix("<EMAIL:"))
        #expect(other.redact("a@example.com") != hashes[0])
    }

    @Test("JSON stays JSON: what takes the place of a number is a string")
    func json() {
        let redactor = Redactor { _ in .replace }
        let json = #"{"a\"":"to john@example.com","n":4111111111111111,"m":[4111111111111111]}"#
        #expect(redactor.redactJSON(json) == #"{"a\"":"to <EMAIL>","n":"<CREDIT_CARD>","m":["<CREDIT_CARD>"]}"#)
    }

    @Test("a number that is labelled as an ID is not a card, unless it is a card's")
    func identifiers() {
        let redactor = Redactor { _ in .replace }
        for text in [#"{"id":4111111111111111}"#, "order_id=4111111111111111", #""userIds": [7, 4111111111111111]"#] {
            #expect(redactor.redact(text) == text)
        }
        for text in [
            "card_id=4111111111111111", "paid 4111111111111111", "id: 4111 1111 1111 1111", "VALID 4111111111111111",
        ] {
            #expect(redactor.redact(text).hasSuffix("<CREDIT_CARD>"), "\(text)")
        }
    }

    @Test("a chart without the cards in it is still a chart, and a report is still a text")
    func results() {
        var policy = PrivacyPolicy()
        policy.dataClass = .confidential
        let redactor = policy.redactor(for: .storedOutput)
        #expect(redactor.redactDocument(#"{"from":4111111111111111}"#) == #"{"from":"[CREDIT_CARD]"}"#)
        #expect(redactor.redactDocument("from 4111111111111111") == "from [CREDIT_CARD]")
    }
}
