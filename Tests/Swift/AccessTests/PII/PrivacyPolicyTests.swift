import Testing

@testable import Access

@Suite("Privacy policy")
struct PrivacyPolicyTests {
    @Test("a higher class never lets more through")
    func classes() {
        for (lower, higher) in zip(DataClass.allCases, DataClass.allCases.dropFirst()) {
            #expect(lower < higher)
            var (open, strict) = (PrivacyPolicy(), PrivacyPolicy())
            (open.dataClass, strict.dataClass) = (lower, higher)
            for destination in TextDestination.allCases {
                for kind in PIIKind.allCases where open.redaction(of: kind, in: destination) != .keep {
                    #expect(strict.redaction(of: kind, in: destination) != .keep)
                }
            }
        }
    }

    @Test("credentials never pass, and logs and audit get nothing personal, in any class")
    func always() {
        for dataClass in DataClass.allCases {
            var policy = PrivacyPolicy()
            policy.dataClass = dataClass
            for kind in PIIKind.allCases {
                for destination in TextDestination.allCases
                where kind.isSecret || [.logs, .audit].contains(destination) {
                    #expect(policy.redaction(of: kind, in: destination) == .replace)
                }
            }
            for kind in [PIIKind.creditCard, .iban, .socialSecurityNumber] {
                #expect(policy.redaction(of: kind, in: .providerEgress) == .replace)
            }
        }
    }

    @Test("an operator's exceptions hold, but for the audit chain")
    func exceptions() {
        var policy = PrivacyPolicy()
        for destination in TextDestination.allCases { policy.exceptions[destination] = [.email: .keep] }
        #expect(policy.redactor(for: .logs).redact("john@example.com") == "john@example.com")
        #expect(policy.redactor(for: .audit).redact("john@example.com") == "<EMAIL>")
    }

    @Test("what is top secret is sent to trusted providers only")
    func topSecret() {
        var policy = PrivacyPolicy()
        policy.trustedProviders = ["house"]
        #expect(policy.maySend(to: "groq"))
        policy.dataClass = .topSecret
        #expect(!policy.maySend(to: "groq") && policy.maySend(to: "house"))
    }
}
