import APICore
import Access
import ClusterState
import HTTPTypes
import Storage
import SwiftProtobuf

/// Creates links to files for a page, which can send no header from `<img>` or `<a>`. A link is signed for one file
/// and one conversation token, and ends with the token. Create one only for a file that the token may read.
struct FileLinks: Sendable {
    static let path = "/api/v1/chat/files/"

    private let accounts: AccessControl
    private let token: UInt64
    private let origin: String

    /// The request's headers decide only about the links that its own sender gets.
    init(for call: Call, accounts: AccessControl, hasTLS: Bool) {
        self.accounts = accounts
        token = call.caller.conversationToken ?? 0
        let isSecure =
            hasTLS || call.header(.known("X-Forwarded-Proto")) == "https"
            || call.header(.origin)?.hasPrefix("https:") == true
        origin = call.head.authority.map { "\(isSecure ? "https" : "http")://\($0)" } ?? ""
    }

    func link(to file: FileReference) -> LinkedFile {
        let signature = accounts.signature(of: file.id, forToken: token) ?? ""
        return LinkedFile(reference: file, url: "\(origin)\(Self.path)\(file.id)?token=\(token)&signature=\(signature)")
    }

    static func fileID(inLink url: String) -> String? {
        let address = url.prefix { $0 != "?" }
        guard let id = address.split(separator: "/").last.map(String.init), FileReference.isID(id) else { return nil }
        return address.hasSuffix(path + id) ? id : nil
    }
}

struct LinkedFile: Sendable {
    let reference: FileReference
    let url: String
}
