import Egress
import TextEncoding

/// A value in a provider's `headers`.
enum HeaderSetting: Sendable, Equatable, Decodable {
    case text(String)
    case secret(SecretReference)

    init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let reference = (try? container.decode([String: String].self)) ?? [:]
        if reference.count == 1, let path = reference["file"] {
            self = .secret(.file(path))
        } else if reference.count == 1, let name = reference["env"] {
            self = .secret(.environment(name))
        } else {
            self = .text(try container.decode(String.self))
        }
    }
}

extension ProviderCheck {
    private static let mostHeaders = 32
    private static let headerValueBytes = 8_192
    private static let reservedHeaders: Set<String> = [
        "accept-encoding", "connection", "content-encoding", "content-length", "content-type", "expect", "host",
        "keep-alive", "proxy-authorization", "proxy-connection", "te", "trailer", "transfer-encoding", "upgrade",
        "x-amz-content-sha256", "x-amz-date", "x-amz-security-token",
    ]

    mutating func addHeaders(
        to access: inout ProviderAccess, _ dialect: Dialect?, key: ProviderKey?, secret: (SecretReference) -> Secret?
    ) {
        let configured = (settings.headers ?? [:]).sorted { $0.key < $1.key }
        if configured.count > Self.mostHeaders { report("headers", "has more than \(Self.mostHeaders) entries") }
        let keyHeader = key.flatMap { access.headerName(for: $0, in: dialect) }
        for (name, setting) in configured {
            let header: HTTPHeader
            switch setting {
            case .text(let text): header = HTTPHeader(name, text.trimmed)
            case .secret(let reference):
                header = HTTPHeader(name, secret: secret(reference) ?? Secret(""))
                // An error may quote a token without the scheme before it.
                let token = String(header.value.split(separator: " ", maxSplits: 1).last ?? "")
                access.secretHeaders += [header.value, token].map {
                    ProviderKey(Secret($0), of: ProviderID(settings.id ?? ""), at: settings.baseURL ?? "")
                }
            }
            if let problem = Self.problem(with: header, after: access.headers, keyHeader: keyHeader) {
                report("headers", "\"\(name)\" \(problem)")
            }
            access.headers.append(header)
        }
    }

    private static func problem(with header: HTTPHeader, after others: [HTTPHeader], keyHeader: String?) -> String? {
        let name = header.name.lowercased()
        if name.isEmpty || !header.name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) })
        {
            return "is not a valid header name"
        }
        if reservedHeaders.contains(name) { return "is set by AMAS and cannot be configured" }
        if name == keyHeader?.lowercased() { return "already carries the key of api_key_file or api_key_env" }
        if others[name] != nil { return "is listed twice" }
        let bytes = header.value.utf8
        if bytes.isEmpty { return "has no value, or its file or variable cannot be read" }
        if bytes.count > headerValueBytes || !bytes.allSatisfy({ (0x20..<0x7F).contains($0) }) {
            return "must have a value of at most \(headerValueBytes) printable ASCII characters"
        }
        return nil
    }
}
