import ArgumentParser
import Foundation
import Testing

@testable import CLI
@testable import Node

@Suite("What agents may not read")
struct ClosedPathTests {
    @Test("providers' keys, the salt and the configuration's own file are closed to them")
    func secrets() async throws {
        let nodes = try await TestNodes(1)
        let (key, salt) = (nodes.folder + "/groq", nodes.folder + "/salt")
        for file in [key, salt] { try UUID().uuidString.write(toFile: file, atomically: true, encoding: .utf8) }
        let configuration = try ConfigurationOptions.parse([
            "--config", nodes.file(1), "--set", "providers=[{id: groq, api_key_file: \(key)}]", "--set",
            "privacy.salt_file=\(salt)",
        ]).load()
        #expect(Set(configuration.closedPaths).isSuperset(of: [key, salt, nodes.file(1)]))
    }
}
