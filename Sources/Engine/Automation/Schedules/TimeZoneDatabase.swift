import FoundationEssentials
import FoundationInternationalization

/// The rules of one time zone.
enum ZoneRules: Sendable {
    case builtIn(TimeZone)
    case system(ZoneFile)

    /// Seconds east of UTC at a time in seconds since 1970.
    func offset(at time: Int64) -> Int64 {
        switch self {
        case .builtIn(let zone): Int64(zone.secondsFromGMT(for: Date(timeIntervalSince1970: Double(time))))
        case .system(let file): file.offset(at: time)
        }
    }
}

/// The system's zoneinfo if it is newer than the rules that are built into the binary, and those otherwise.
struct TimeZoneDatabase: Sendable {
    static let current = TimeZoneDatabase(
        directory: ProcessInfo.processInfo.environment["TZDIR"] ?? "/usr/share/zoneinfo")

    private static let threeLetterZones: Set<String> = [
        "cet", "eet", "est", "gmt", "hst", "met", "mst", "prc", "roc", "rok", "uct", "utc", "wet",
    ]

    /// The directory, or `built-in`.
    private(set) var source = "built-in"
    /// The IANA release, such as `2026a`.
    private(set) var version = TimeZone.timeZoneDataVersion
    /// By lowercase name.
    private var files: [String: ZoneFile] = [:]

    /// Blocks while it reads the zones that the directory's `tzdata.zi` lists.
    init(directory: String) {
        func read(_ name: String) -> [UInt8] {
            Array(FileManager.default.contents(atPath: "\(directory)/\(name)") ?? Data())
        }
        func words(_ line: ArraySlice<UInt8>) -> [String] {
            line.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
        }
        let index = read("tzdata.zi")
        let newline = UInt8(ascii: "\n")
        // The first line is "# version 2026a".
        guard let release = words(index.prefix { $0 != newline }).last, Int(release.prefix(4)) != nil, release > version
        else { return }
        for line in index.split(separator: newline) {
            // A zone is "Z NAME …", and a link is "L TARGET NAME".
            let isZone = line.first == UInt8(ascii: "Z")
            guard isZone || line.first == UInt8(ascii: "L"), let name = words(line).dropFirst(isZone ? 1 : 2).first
            else { continue }
            files[name.lowercased()] = ZoneFile(read(name))
        }
        guard !files.isEmpty else { return }
        source = directory
        version = release
    }

    /// The built-in rules also accept abbreviations, with surprising meanings: BST is Bangladesh.
    static func isAbbreviation(_ name: String) -> Bool {
        name.count == 3 && !threeLetterZones.contains(name.lowercased())
    }

    /// An IANA name, in any case.
    func zone(named name: String) -> ZoneRules? {
        if let file = files[name.lowercased()] { return .system(file) }
        // The list is also what makes a static build link the time zone database. It lacks renamed zones such as
        // Asia/Kolkata.
        let known = TimeZone.knownTimeZoneIdentifiers.first { $0.lowercased() == name.lowercased() }
        let capitalized = zip("/" + name, name).map { "/_".contains($0) ? $1.uppercased() : $1.lowercased() }.joined()
        for spelling in [known ?? name, capitalized, name.uppercased()] {
            if let zone = TimeZone(identifier: spelling) { return .builtIn(zone) }
        }
        return nil
    }
}
