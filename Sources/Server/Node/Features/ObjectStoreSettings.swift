import AWS
import Egress
import Storage
import TextEncoding

/// The settings under `files.s3`.
struct ObjectStoreSettings: SettingGroup {
    static let all: [Setting] = [
        Setting(
            key: "files.s3.endpoint", kind: .text, standard: "",
            meaning: "S3-compatible store for uploads, lists of findings and large values: http(s)://host[:port]. "
                + "Needs postgres.url. Empty: PostgreSQL stores them."),
        Setting(key: "files.s3.bucket", kind: .text, standard: "", meaning: "Name of an existing bucket."),
        Setting(key: "files.s3.region", kind: .text, standard: "us-east-1", meaning: "Region of the bucket."),
        Setting(key: "files.s3.prefix", kind: .text, standard: "", meaning: "Directory in the bucket for new objects."),
        Setting(
            key: "files.s3.path_style", kind: .flag, standard: "true",
            meaning: "Address the bucket as HOST/BUCKET. False: as BUCKET.HOST."),
        Setting(key: "files.s3.access_key_id", kind: .text, standard: "", meaning: "ID of the access key."),
        Setting(
            key: "files.s3.secret_access_key_file", kind: .text, standard: "",
            meaning: "File that contains the secret access key."),
        Setting(
            key: "files.s3.secret_access_key", kind: .secretText, standard: "",
            meaning: "The secret itself, instead of files.s3.secret_access_key_file."),
        Setting(
            key: "files.s3.credentials_file", kind: .text, standard: "",
            meaning: "JSON file with AccessKeyId, SecretAccessKey and optionally SessionToken, instead of a static "
                + "key. It is reread every five seconds."),
        Setting(
            key: "files.s3.ca_file", kind: .text, standard: "",
            meaning: "CA certificates (PEM) for the endpoint. Empty: those of the system."),
        Setting(
            key: "files.s3.write", kind: .flag, standard: "true",
            meaning:
                "Store new files in the bucket. False: store them in PostgreSQL, and still read and delete objects."),
        Setting(
            key: "files.s3.timeout_seconds", kind: .integer(1...120), standard: "20",
            meaning: "Time limit for one attempt of a request, which carries up to 1 MiB."),
    ]

    static let shortestRetryWindow = Duration.seconds(5)
    /// A store that hangs gets three attempts.
    private static let timeoutsPerRetryWindow = 2.5
    private static let nameBytes = 255

    /// Nil without an object store.
    private(set) var bucket: S3Bucket?
    private(set) var store = ObjectStore.Settings()
    private let endpoint: String
    private let bucketName: String
    private let usesPathStyle: Bool
    private let accessKeyID: String
    private let credentialsFile: String
    private let inlineSecret: Secret
    private let secretFile: String
    private let authoritiesFile: String

    init(_ reader: inout SettingReader, files: SettingFiles) {
        endpoint = reader.text("files.s3.endpoint")
        bucketName = reader.text("files.s3.bucket")
        let region = reader.text("files.s3.region")
        usesPathStyle = reader.flag("files.s3.path_style")
        accessKeyID = reader.text("files.s3.access_key_id").trimmed
        credentialsFile = reader.text("files.s3.credentials_file")
        inlineSecret = Secret(reader.text("files.s3.secret_access_key").trimmed)
        secretFile = reader.text("files.s3.secret_access_key_file")
        authoritiesFile = reader.text("files.s3.ca_file")
        store.writes = reader.flag("files.s3.write")
        store.timeout = .seconds(reader.integer("files.s3.timeout_seconds"))
        store.retryWindow = max(Self.shortestRetryWindow, store.timeout * Self.timeoutsPerRetryWindow)
        store.credentialsFile = credentialsFile.isEmpty ? nil : credentialsFile
        let directories = reader.text("files.s3.prefix").split(separator: "/").map { String($0) }
        store.prefix = directories.map { $0 + "/" }.joined()
        guard !endpoint.isEmpty else {
            if !bucketName.isEmpty { reader.report("files.s3.bucket", "needs files.s3.endpoint") }
            return
        }
        if !directories.allSatisfy(Self.isName) || store.prefix.utf8.count > Self.nameBytes {
            reader.report("files.s3.prefix", "must be a path such as amas/production, of up to \(Self.nameBytes) bytes")
        }
        if !Self.isName(region) { reader.report("files.s3.region", "must be a region such as eu-central-1") }
        if !authoritiesFile.isEmpty, !files.canRead(authoritiesFile) {
            reader.report("files.s3.ca_file", "cannot be read: \(authoritiesFile)")
        }
        let credentials = readCredentials(&reader, files: files)
        guard let url = readURL(&reader), let credentials else { return }
        bucket = S3Bucket(
            url: url, region: region, credentials: credentials,
            trust: authoritiesFile.isEmpty ? .system : .authorities(file: authoritiesFile))
    }

    private static func isName(_ text: String) -> Bool {
        (1...nameBytes).contains(text.utf8.count) && PercentEncoding.encode(text) == text && !text.hasPrefix(".")
    }

    private func readURL(_ reader: inout SettingReader) -> EgressURL? {
        guard let url = try? EgressURL(endpoint), url.pathAndQuery == "/" else {
            reader.report("files.s3.endpoint", "must be http(s)://host[:port], without credentials or a path")
            return nil
        }
        if !authoritiesFile.isEmpty, url.endpoint.scheme == .http {
            reader.report("files.s3.ca_file", "needs an https:// endpoint")
        }
        guard Self.isName(bucketName) else {
            reader.report("files.s3.bucket", "must be the name of a bucket, such as amas-files")
            return nil
        }
        if usesPathStyle { return try? url.appending(path: bucketName) }
        guard case .name(let host) = url.endpoint.host,
            let hosted = try? EgressURL("\(url.endpoint.scheme.rawValue)://\(bucketName).\(host):\(url.endpoint.port)")
        else {
            reader.report("files.s3.path_style", "must be true: \(bucketName).\(url.endpoint.host) is not a host name")
            return nil
        }
        return hosted
    }

    private func readCredentials(_ reader: inout SettingReader, files: SettingFiles) -> AWSCredentials? {
        let fileKey = "files.s3.credentials_file"
        guard !credentialsFile.isEmpty else {
            if accessKeyID.isEmpty { reader.report("files.s3.access_key_id", "or \(fileKey) is required") }
            return AWSCredentials(accessKeyID: accessKeyID, secretAccessKey: readSecret(&reader, files: files))
        }
        if !accessKeyID.isEmpty || !inlineSecret.isEmpty || !secretFile.isEmpty {
            reader.report(fileKey, "conflicts with files.s3.access_key_id and its secret")
        }
        let credentials = files.read(credentialsFile).flatMap { AWSCredentials(json: Secret($0)) }
        if credentials == nil {
            reader.report(fileKey, "cannot be read as JSON with AccessKeyId and SecretAccessKey: \(credentialsFile)")
        }
        return credentials
    }

    private func readSecret(_ reader: inout SettingReader, files: SettingFiles) -> Secret {
        let fileKey = "files.s3.secret_access_key_file"
        guard !secretFile.isEmpty else {
            if inlineSecret.isEmpty { reader.report(fileKey, "or files.s3.secret_access_key is required") }
            return inlineSecret
        }
        if !inlineSecret.isEmpty { reader.report(fileKey, "conflicts with files.s3.secret_access_key") }
        let secret = Secret(files.read(secretFile)?.trimmed ?? "")
        if secret.isEmpty { reader.report(fileKey, "is empty or cannot be read: \(secretFile)") }
        return secret
    }

    var secretFiles: [String] { [secretFile, credentialsFile].filter { !$0.isEmpty } }
    var endpoints: [Endpoint] { bucket.map { [$0.url.endpoint] } ?? [] }
}
