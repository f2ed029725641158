import Testing

@testable import Access

@Suite("Passwords")
struct PasswordTests {
    /// Made by Python's `hashlib.scrypt`.
    static let foreign = [
        (
            "correct horse battery staple",
            "$scrypt$ln=4,r=8,p=1$AAECAwQFBgcICQoLDA0ODw$IZMORLo+NKM9sf3dDH1ZCk4hbDj0SQeYfTHU51eMJgU"
        ),
        (
            "pässwört und mehr",
            "$scrypt$ln=10,r=8,p=2$c2l4dGVlbiBieXRlcyEhIQ$RqjyLrN8FGHeW47CnV5npq/JKwS9CPJCWqYvqfCR3pc"
        ),
    ]

    @Test("hashes are scrypt's, in the common format", arguments: foreign)
    func format(password: String, text: String) throws {
        let hash = try #require(PasswordHash(text))
        #expect(hash.text == text)
        #expect(hash.matches(password) == true)
        #expect(hash.matches(password + " ") == false)
    }

    @Test(
        "what is no such hash is none",
        arguments: ["", "x", "$scrypt$", "$argon2id$v=19$m=1,t=1,p=1$AA$AA", "$scrypt$ln=4,r=8$AA$AA"])
    func malformed(text: String) { #expect(PasswordHash(text) == nil) }

    @Test("a hash costs what OWASP asks for, has its own salt, and opens with its password only")
    func making() throws {
        #expect(PasswordCost().text == "ln=15,r=8,p=3")
        let hashes = [
            try #require(PasswordHash(of: "x", cost: .cheap)), try #require(PasswordHash(of: "x", cost: .cheap)),
        ]
        #expect(hashes[0] != hashes[1])
        #expect(hashes.map { $0.matches("x") } == [true, true])
        #expect(PasswordHash(nobodysWith: .cheap).matches("") == false)
    }

    @Test("what would take more memory than there is for it fails instead")
    func memory() {
        var cost = PasswordCost()
        cost.iterationsLog2 = 20
        #expect(PasswordHash(of: "x", cost: cost) == nil)
    }
}
