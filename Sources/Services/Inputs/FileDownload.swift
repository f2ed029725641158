import AnalysisKit
import Egress
import FoundationEssentials
import TextEncoding

/// A file at a URL, read one piece at a time.
struct FileDownload {
    /// Usable as a file name.
    let name: String
    private let url: EgressURL
    private var body: EgressBody.AsyncIterator

    init(
        _ url: EgressURL, credential: Credential?, client: EgressClient, limits: FetchLimits
    ) async throws(AgentError) {
        // The client drops this header on a redirect to another origin.
        let headers = credential.map { [HTTPHeader("authorization", secret: $0.basicOrBearer)] } ?? []
        let request = EgressRequest(
            .get, url, for: .userTarget, headers: headers,
            deadlines: EgressDeadlines(
                connect: .seconds(10), firstByte: .seconds(60), idle: .seconds(60), total: limits.time),
            maximumResponseBytes: limits.downloadBytes, redirects: .followed)
        let response: EgressResponse
        do throws(EgressError) {
            response = try await client.send(request)
        } catch {
            throw AgentError(error, at: url)
        }
        guard response.status == 200 else {
            let reason = "the server responded with HTTP \(response.status)"
            if response.status >= 500 || response.status == 429 {
                throw .unreachable("\(url)", reason: reason, mayPass: true)
            }
            let isDenied = [401, 403].contains(response.status) && credential == nil
            throw .unreadable(path: "\(url)", reason: reason + (isDenied ? "; name a secret in the task" : ""))
        }
        guard response.head.headers["content-type"]?.lowercased().hasPrefix("text/html") != true else {
            throw .unreadable(
                path: "\(url)",
                reason: "it is a web page; use the URL of the raw file, or git+https://… for a repository")
        }
        self.url = url
        name = Self.name(of: url, disposition: response.head.headers["content-disposition"])
        body = response.body.makeAsyncIterator()
    }

    mutating func next() async throws(AgentError) -> [UInt8]? {
        do throws(EgressError) {
            return try await body.next()
        } catch {
            throw AgentError(error, at: url)
        }
    }

    static func name(of url: EgressURL, disposition: String?) -> String {
        let offered = disposition?.split(separator: ";").map(\.trimmed).first {
            $0.lowercased().hasPrefix("filename=")
        }?
        .dropFirst("filename=".count).filter { $0 != "\"" }
        let inPath = URL(string: url.text)?.lastPathComponent
        return [offered, inPath].compactMap(\.self).first(where: \.isFileName) ?? "download"
    }
}

extension String {
    /// Whether it names one entry of a directory, and can be shown as it is.
    public var isFileName: Bool {
        (1...255).contains(utf8.count) && self != "." && self != ".."
            && utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F && $0 != UInt8(ascii: "/") }
    }
}

extension AgentError {
    init(_ error: EgressError, at url: EgressURL) {
        switch error {
        case .policyDenied(let denial):
            let remedy = denial.setting.map { "; an operator can allow it with \($0)" } ?? ""
            self = .unreadable(path: "\(url)", reason: "it is not an allowed destination: \(denial)\(remedy)")
        case .tooLarge(.responseBody(let limit)):
            self = .unreadable(path: "\(url)", reason: "it is larger than \(limit >> 20) MiB (inputs.upload_megabytes)")
        case .tooLarge: self = .unreadable(path: "\(url)", reason: "the response headers are too large")
        case .timeout(.total): self = .unreadable(path: "\(url)", reason: "the download exceeded inputs.fetch_seconds")
        case .timeout(let phase): self = .unreachable("\(url)", reason: "timed out (\(phase.rawValue))", mayPass: true)
        case .resolution(let failure):
            self = .unreachable("\(url)", reason: "cannot resolve the host name", mayPass: failure != .notFound)
        case .connect(let reason), .connectionLost(let reason):
            self = .unreachable("\(url)", reason: reason, mayPass: true)
        case .tls(let reason), .protocolViolation(let reason), .invalidRequest(let reason):
            self = .unreachable("\(url)", reason: reason)
        case .overloaded: self = .unreachable("\(url)", reason: "too many outbound requests", mayPass: true)
        case .cancelled: self = .cancelled
        case .shutDown: self = .shutDown
        }
    }
}
