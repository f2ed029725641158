import CArchive
import Glibc
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents

@Suite("Archives")
struct ArchiveTests {
    private struct Entry {
        var path: String
        var bytes: [UInt8] = []
        var link: String?

        init(_ path: String, _ text: String) { (self.path, bytes) = (path, Array(text.utf8)) }
        init(_ path: String, bytes: [UInt8]) { (self.path, self.bytes) = (path, bytes) }
        init(_ path: String, linkTo target: String) { (self.path, link) = (path, target) }
    }

    private func write(_ name: String, _ entries: [Entry], in folder: TemporaryFolder) throws {
        let names = amas_archive_names_begin()
        defer { amas_archive_names_end(names) }
        guard let archive = archive_write_new() else { throw TestFailure("no archive") }
        defer { archive_write_free(archive) }
        if name.hasSuffix(".zip") {
            archive_write_set_format_zip(archive)
        } else {
            archive_write_set_format_pax_restricted(archive)
        }
        if name.hasSuffix("gz") { archive_write_add_filter_gzip(archive) }
        try #require(archive_write_open_filename(archive, "\(folder.path)/\(name)") == ARCHIVE_OK)
        for entry in entries {
            guard let header = archive_entry_new() else { throw TestFailure("no entry") }
            defer { archive_entry_free(header) }
            archive_entry_set_pathname_utf8(header, entry.path)
            archive_entry_set_size(header, Int64(entry.bytes.count))
            archive_entry_set_filetype(header, entry.link == nil ? 0o100000 : 0o120000)
            if let link = entry.link { archive_entry_set_symlink(header, link) }
            try #require(archive_write_header(archive, header) == ARCHIVE_OK)
            try #require(archive_write_data(archive, entry.bytes, entry.bytes.count) == entry.bytes.count)
        }
        try #require(archive_write_close(archive) == ARCHIVE_OK)
    }

    private func read(_ name: String, in folder: TemporaryFolder, limits: Limits = Limits()) throws -> SourceTree {
        try SourceReader.read(
            name, in: Workspace(roots: [folder.path]), limits: limits, interrupt: Interrupt())
    }

    @Test(
        "an archive is read like the folder that it holds, without what leads out of it",
        arguments: ["a.zip", "a.tar", "a.tar.gz", "a.tgz"])
    func forms(name: String) throws {
        let folder = try TemporaryFolder()
        let entries = [
            Entry("app-1/src/é.py", "x = 1\n"), Entry("app-1/package.json", "{}"), Entry("../up.py", "eval(x)\n"),
            Entry("/etc/abs.py", "eval(x)\n"), Entry("app-1/link.py", linkTo: "/etc/passwd"),
            Entry("app-1/node_modules/a/b.js", "x"), Entry("app-1/node_modules/c.js", "x"),
            Entry("app-1/picture.png", bytes: [137, 80, 0]),
        ]
        try write(name, entries, in: folder)
        let tree = try read(name, in: folder)
        #expect(tree.files.map(\.path) == ["app-1/package.json", "app-1/src/é.py"])
        #expect(tree.files.last?.bytes == Array("x = 1\n".utf8))
        #expect(tree.manifest?.path == "app-1/package.json", "the folder around everything is the project")
        let skipped = Dictionary(uniqueKeysWithValues: tree.skipped.all.map { ($0.reason, $0.count) })
        #expect(skipped == [.outsideArchive: 2, .symbolicLink: 1, .dependencyDirectory: 1, .binary: 1])
    }

    @Test("tools find in an archive what they find in a folder")
    func examined() async throws {
        let folder = try TemporaryFolder()
        try write("a.tar.gz", [Entry("a/b.py", "x = f()\neval(x)\n")], in: folder)
        let findings = try await run(DangerousCallsTool(), in: folder, target: "a.tar.gz").findings
        #expect(findings.map(\.location) == [Location(path: "a/b.py", line: 2)])
    }

    @Test("the wrapper directory changes neither roles, fingerprints nor the ignore file")
    func wrapper() async throws {
        let folder = try TemporaryFolder()
        let files = [("a.py", "BAD\n"), ("b.py", "BAD\n"), (".amasignore", "/b.py\n")]
        try write("a.zip", files.map { Entry("examples/\($0)", $1) }, in: folder)
        for (path, text) in files { try folder.write("shop/\(path)", text) }
        let packed = try await run(.marker, AgentInput(target: "a.zip"), in: folder).findings
        let plain = try await run(.marker, AgentInput(target: "shop"), in: folder).findings
        #expect(packed.map(\.role) == [.product] && packed.map(\.fingerprint) == plain.map(\.fingerprint))
    }

    @Test("an archive that unpacks to much more than it is, or has too many entries, is not read to its end")
    func bombs() throws {
        let folder = try TemporaryFolder()
        let zeros = [UInt8](repeating: 48, count: 1_000_000)
        try write("a.tar.gz", [Entry("a.txt", "a"), Entry("b.txt", bytes: zeros), Entry("c.txt", "c")], in: folder)
        #expect(try read("a.tar.gz", in: folder).files.count == 3)
        var limits = Limits()
        limits.totalBytes = 1_000
        let cut = try read("a.tar.gz", in: folder, limits: limits)
        #expect(cut.files.map(\.path) == ["a.txt"])
        #expect(
            cut.skipped.notes == ["The rest of the archive was not read: it unpacks to more than 50 times its size."])
        limits = Limits()
        limits.entries = 2
        #expect(try read("a.tar.gz", in: folder, limits: limits).files.count == 2)
        limits.archiveBytes = 10
        #expect(throws: AgentError.self) { try read("a.tar.gz", in: folder, limits: limits) }
    }

    @Test("the limits on files and bytes are those of a folder")
    func limits() throws {
        let folder = try TemporaryFolder()
        try write("a.zip", (0..<5).map { Entry("\($0).txt", "1234567890") }, in: folder)
        var limits = Limits()
        limits.files = 3
        #expect(try read("a.zip", in: folder, limits: limits).skipped[.beyondLimits] == 2)
        limits = Limits()
        limits.fileBytes = 9
        #expect(try read("a.zip", in: folder, limits: limits).coverage == Coverage(examined: 0, seen: 50))
    }

    @Test("what is no archive is refused with a reason, and of a damaged one the beginning is read")
    func damaged() throws {
        let folder = try TemporaryFolder()
        try folder.write("a.zip", "no archive")
        #expect(throws: AgentError.unreadable(path: "a.zip", reason: "Unrecognized archive format")) {
            try read("a.zip", in: folder)
        }
        try write("a.tar", [Entry("a.txt", "a"), Entry("b.txt", "b")], in: folder)
        try #require(truncate("\(folder.path)/a.tar", 1_500) == 0)
        let tree = try read("a.tar", in: folder)
        #expect(tree.files.map(\.path) == ["a.txt"] && tree.skipped.unreadRest != nil)
    }
}
