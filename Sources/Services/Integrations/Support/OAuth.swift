import Digests
import Egress
import JSON

/// What the platforms' OAuth 2.0 token endpoints have in common.
enum OAuth {
    static let tokenURL: Field = Field("token_url", .text, "The OAuth token endpoint, if it is not the vendor's.")

    static let credentials: [Field] = [
        Field("client_id", .text, "The OAuth client's id."),
        Field("client_secret", .text, "The OAuth client's secret."),
        Field("refresh_token", .text, "An OAuth refresh token. AMAS stores each one that replaces it."),
    ]

    /// How the client's credentials and the fields are sent.
    enum Encoding { case form, json, jsonWithBasicAuthentication }

    static func faults(in account: Account) -> [FieldFault] {
        let needed = account["refresh_token"] == nil ? [] : ["client_id", "client_secret"]
        return needed.filter { account[$0] == nil }.map {
            FieldFault("credentials.\($0)", "is required with refresh_token")
        } + account.config.urlFaults("token_url")
    }

    /// The refresh token if the account has one, otherwise its `token`.
    static func authorization(_ account: Account, url: String, encoding: Encoding) -> Authorization {
        if let refresh = refresh(account, url: url, encoding: encoding) { return .token(refresh) }
        guard let token = account["token"] else { return .unavailable("credentials.token is not set") }
        return .headers([HTTPHeader("Authorization", prefix: "Bearer ", secret: token)])
    }

    private static func refresh(_ account: Account, url: String, encoding: Encoding) -> TokenRequest? {
        guard let token = account["refresh_token"], let id = account["client_id"], let secret = account["client_secret"]
        else { return nil }
        let isBasic = encoding == .jsonWithBasicAuthentication
        let client = isBasic ? [] : [("client_id", id.reveal()), ("client_secret", secret.reveal())]
        var request = request(
            account, url: url, encoding: encoding,
            fields: [("grant_type", "refresh_token"), ("refresh_token", token.reveal())] + client)
        if isBasic { request.headers.append(basic(id, secret)) }
        request.spendsRefreshToken = true
        return request
    }

    static func request(
        _ account: Account, url: String, encoding: Encoding, fields: [(name: String, value: String)]
    ) -> TokenRequest {
        let type = encoding == .form ? "application/x-www-form-urlencoded" : "application/json"
        let body =
            encoding == .form
            ? Array(PercentEncoding.form(fields).utf8)
            : JSONValue(pairs: fields.map { ($0.name, $0.value.json) }).written()
        return TokenRequest(
            url: account.config.text("token_url") ?? url,
            headers: [HTTPHeader("Content-Type", type), HTTPHeader("Accept", "application/json")], body: body,
            spendsRefreshToken: false
        ) { response in
            guard let token = response.json.text("access_token") else { return nil }
            return Grant(
                accessToken: Secret(token), refreshToken: response.json.text("refresh_token").map(Secret.init),
                lifetimeSeconds: response.json.text("expires_in").flatMap { Int($0) },
                baseURL: response.json.text("instance_url")?.withoutTrailingSlash)
        }
    }

    static func basic(_ user: Secret, _ password: Secret) -> HTTPHeader {
        let pair = KeyedHash.base64(Array("\(user.reveal()):\(password.reveal())".utf8))
        return HTTPHeader("Authorization", prefix: "Basic ", secret: Secret(pair))
    }
}

extension Config {
    func urlFaults(_ name: String) -> [FieldFault] {
        guard let url = text(name), (try? EgressURL(url)) == nil || url.contains("#") || url.contains("?") else {
            return []
        }
        return [FieldFault("config.\(name)", "must be an HTTP or HTTPS URL without a user name or query")]
    }
}

extension String {
    var withoutTrailingSlash: String { hasSuffix("/") ? String(dropLast()) : self }
}
