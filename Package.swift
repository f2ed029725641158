// swift-tools-version:6.2
// A layer imports only itself and the layers listed before it; see docs/design/architecture.md.
import PackageDescription

let settings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .treatAllWarnings(as: .error),
    // The packages are stripped anyway, and backtraces keep their function names. Passed to the frontend, because
    // SwiftPM appends its own -g to the driver's flags.
    .unsafeFlags(["-Xfrontend", "-gnone"], .when(configuration: .release)),
    // The tests run debug builds, which check exclusive access at run time.
    .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release)),
]

// For large modules that are not performance-critical: they compile faster this way.
let optimizedForSize: [SwiftSetting] = [.unsafeFlags(["-Osize"], .when(configuration: .release))]

// For code that only waits for users and servers.
let unoptimized: [SwiftSetting] = [
    .unsafeFlags(["-Onone", "-assert-config", "Release"], .when(configuration: .release))
]

// For modules whose loops dominate the tests: optimizing them takes less time than it saves. Assertions stay on.
let alwaysOptimized: [SwiftSetting] = [.unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug))]

let nio: [Target.Dependency] = [
    .product(name: "NIOCore", package: "swift-nio"),
    .product(name: "NIOPosix", package: "swift-nio"),
]
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let tracing = Target.Dependency.product(name: "Tracing", package: "swift-distributed-tracing")
let protobuf = Target.Dependency.product(name: "SwiftProtobuf", package: "swift-protobuf")
let httpTypes = Target.Dependency.product(name: "HTTPTypes", package: "swift-http-types")
let yams = Target.Dependency.product(name: "Yams", package: "Yams")
let agentBase: [Target.Dependency] = ["AgentRuntime", "AnalysisKit", "Egress", "JSON", "TextEncoding"]
let agentModules: [Target.Dependency] = ["BuiltinAgents", "CodeAgents", "OpsAgents", "SecurityAgents", "WebAgents"]
let routeModules: [Target.Dependency] = ["AdminAPI", "EventAPI", "GatewayAPI", "TaskAPI", "WorkerAPI"]

// A release runs where no Swift is installed. Unlike --static-swift-stdlib this changes the link alone, so one build serves
// the tests, the benchmarks and the image; the libraries are those that the shared Foundation has inside it.
let staticRuntime: [LinkerSetting] = [
    .unsafeFlags(
        [
            "-static-stdlib", "-lCoreFoundation", "-l_FoundationICU", "-l_FoundationCShims", "-l_FoundationCollections",
            "-lswiftSynchronization",
            // Nothing looks a symbol of the program up. Packed relocations would save memory too, but need glibc 2.36.
            "-use-ld=lld", "-Xlinker", "--no-export-dynamic",
        ], .when(configuration: .release))
]

// Configured in CPlatform/allocator.c. It must be the shared library: the symbols of an archive are hidden, so the C libraries
// would keep glibc's malloc.
let allocator: LinkerSetting = .linkedLibrary("jemalloc", .when(configuration: .release))

func room(
    _ name: String, imports dependencies: [Target.Dependency] = [], exclude: [String] = [], resources: [Resource] = [],
    also extra: [SwiftSetting] = []
) -> Target {
    .target(
        name: name, dependencies: dependencies, exclude: exclude, resources: resources, swiftSettings: settings + extra)
}

func tests(of room: String, with dependencies: [Target.Dependency] = [], exclude: [String] = []) -> Target {
    .testTarget(
        name: "\(room.first!.uppercased())\(room.dropFirst())Tests", dependencies: [.byName(name: room)] + dependencies,
        exclude: exclude, swiftSettings: settings)
}

/// Places each target in the subdirectory of `directory` that has its name.
func group(_ directory: String, _ targets: [Target]) -> [Target] {
    for target in targets where target.path == nil { target.path = "\(directory)/\(target.name)" }
    return targets
}

let shims: [Target] = [
    .systemLibrary(name: "CPostgres", pkgConfig: "libpq", providers: [.apt(["libpq-dev"])]),
    .systemLibrary(name: "CCurl", pkgConfig: "libcurl", providers: [.apt(["libcurl4-openssl-dev"])]),
    .systemLibrary(name: "CXML2", pkgConfig: "libxml-2.0", providers: [.apt(["libxml2-dev"])]),
    .systemLibrary(name: "COpenSSL", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),
    .systemLibrary(name: "CPCRE2", pkgConfig: "libpcre2-8", providers: [.apt(["libpcre2-dev"])]),
    .systemLibrary(name: "CLZ4", pkgConfig: "liblz4", providers: [.apt(["liblz4-dev"])]),
    .systemLibrary(name: "CCmark", pkgConfig: "libcmark", providers: [.apt(["libcmark-dev"])]),
    .systemLibrary(name: "CExpat", pkgConfig: "expat", providers: [.apt(["libexpat1-dev"])]),
    .systemLibrary(name: "CArchive", pkgConfig: "libarchive", providers: [.apt(["libarchive-dev"])]),
    .systemLibrary(name: "CHiredis", pkgConfig: "hiredis", providers: [.apt(["libhiredis-dev"])]),
    .systemLibrary(name: "CResolver"),
    .target(name: "CTun"),
    .target(name: "CPlatform", cSettings: [.unsafeFlags(["-O2"])]),
]

let base: [Target] = [
    room("Patches"),
    room("TextEncoding", also: alwaysOptimized),
    room("Digests", imports: ["COpenSSL"]),
    room("Threads", imports: ["CPlatform"]),
    room("JSON", imports: ["TextEncoding"], also: alwaysOptimized),
    room("Postgres", imports: ["CPostgres", "Threads", logging]),
    room(
        "Telemetry",
        imports: [
            "JSON", "TextEncoding", "Threads", logging, tracing,
        ]),
    room(
        "Redis", imports: ["CHiredis", "COpenSSL", logging, .product(name: "NIOSSL", package: "swift-nio-ssl")] + nio),
    room("Bolt", imports: nio + [.product(name: "NIOSSL", package: "swift-nio-ssl")]),
    room("SecretFormats"),
    room("Programs", imports: ["CPlatform", "Threads"]),
    room("Egress", imports: ["CCurl", "Threads", logging]),
    room("AWS", imports: ["Digests", "Egress", "JSON", "Telemetry", "TextEncoding"]),
    room("Cache", imports: ["CLZ4", "Digests", "Redis", "Telemetry", logging]),
]

let consensus: [Target] = [
    room("Raft", also: alwaysOptimized),
    room("Clocks", imports: ["Raft"]),
    room("WriteAheadLog", imports: ["CPlatform"], also: alwaysOptimized),
    room(
        "ClusterState", imports: ["JSON", "Raft", "TextEncoding", "COpenSSL", "CLZ4", protobuf], exclude: ["Schema"]
    ),
    room(
        "RaftServer",
        imports: [
            "Clocks", "Raft", "WriteAheadLog", "CPlatform", logging, .product(name: "NIOSSL", package: "swift-nio-ssl"),
            .product(name: "NIOTLS", package: "swift-nio"),
        ] + nio),
]

let services: [Target] = [
    room("AnalysisKit", imports: ["CExpat", "SecretFormats", "TextEncoding", yams], also: alwaysOptimized),
    room(
        "Integrations",
        imports: ["AnalysisKit", "CCmark", "COpenSSL", "Digests", "Egress", "JSON", "Patches", "TextEncoding"],
        also: optimizedForSize),
    room(
        "AgentRuntime",
        imports: [
            "AnalysisKit", "CArchive", "CPlatform", "Egress", "JSON", "Patches", "Programs", "TextEncoding", "Threads",
        ]),
    room(
        "Access",
        imports: [
            "Raft", "ClusterState", "RaftServer", "Egress", "SecretFormats", "TextEncoding", "Threads",
            "COpenSSL", "CPlatform", "Digests", logging, protobuf,
        ], exclude: ["Policy/Rego"]),
    room(
        "Providers",
        imports: [
            "AWS", "Cache", "Egress", "JSON", "Telemetry", "TextEncoding", "Threads", "Digests", logging, tracing,
        ],
        resources: [.embedInCode("Catalogue/providers.yaml")]
    ),
    room("Secrets", imports: ["COpenSSL", "ClusterState", "Digests", "Egress", "TextEncoding", "Threads", protobuf]),
    room(
        "Storage",
        imports: [
            "Postgres", "ClusterState", "Digests", "JSON", "Raft", "Secrets", "Telemetry", "TextEncoding", "Threads",
            "AWS", "Egress", logging, protobuf,
        ]),
    room("Learning"),
    room("Graph", imports: ["Bolt", "ClusterState", "JSON", "Postgres", "Storage", "Telemetry", logging]),
    room(
        "MCP",
        imports: [
            "AgentRuntime", "AnalysisKit", "ClusterState", "Egress", "JSON", "Secrets", "Telemetry", "TextEncoding",
            "Threads", protobuf,
        ], also: optimizedForSize),
    room("Inputs", imports: agentBase + ["ClusterState", "Storage", "Telemetry", "Threads"]),
]

let agents: [Target] = [
    room("CodeAgents", imports: agentBase + ["CCmark", "TOMLKit"], also: optimizedForSize),
    room("OpsAgents", imports: agentBase + ["CExpat", yams], also: optimizedForSize),
    room(
        "WebAgents", imports: agentBase + ["CCmark", "COpenSSL", "CPCRE2", "CXML2", "Digests", "Integrations", yams],
        also: optimizedForSize),
    room(
        "SecurityAgents",
        imports: agentBase + ["CodeAgents", "OpsAgents", "WebAgents", "COpenSSL", "CPlatform", "CResolver"],
        also: optimizedForSize),
    room(
        "BuiltinAgents",
        imports: ["AgentRuntime", "AnalysisKit", "CodeAgents", "OpsAgents", "SecurityAgents", "WebAgents"]),
]

let engine: [Target] = [
    room(
        "Orchestration",
        imports: [
            "Raft", "RaftServer", "ClusterState", "Telemetry", "Providers", "Storage", "AgentRuntime",
            "AnalysisKit", "JSON", "Egress", "Inputs", "Learning", "Secrets", "Threads",
            "TextEncoding", "WriteAheadLog", logging, protobuf, tracing,
        ]),
    room(
        "Automation",
        imports: [
            "Access", "AgentRuntime", "AnalysisKit", "ClusterState", "Egress", "Integrations", "JSON",
            "Orchestration", "Raft", "RaftServer", "Secrets", "Storage", "Telemetry", "TextEncoding", "Threads",
            "Patches", logging, protobuf,
        ], also: optimizedForSize),
    room(
        "Workers",
        imports: [
            "Access", "AgentRuntime", "AnalysisKit", "ClusterState", "Digests", "JSON", "Orchestration", "Providers",
            "Raft", "RaftServer", "Secrets", "Storage", "Telemetry", "TextEncoding", "Threads", logging, protobuf,
        ]),
]

let server: [Target] = [
    room(
        "APICore",
        imports: [
            "Access", "ClusterState", "Digests", "Egress", "JSON", "Orchestration", "Raft", "RaftServer", "Storage",
            "Telemetry", "TextEncoding", logging, protobuf, tracing,
            .product(name: "HummingbirdCore", package: "hummingbird"),
            .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            httpTypes,
            .product(name: "NIOHTTPTypes", package: "swift-nio-extras"),
            .product(name: "NIOHTTPTypesHTTP1", package: "swift-nio-extras"),
            .product(name: "NIOHTTPTypesHTTP2", package: "swift-nio-extras"),
            .product(name: "NIOHTTP1", package: "swift-nio"),
            .product(name: "NIOHTTP2", package: "swift-nio-http2"),
            .product(name: "NIOSSL", package: "swift-nio-ssl"),
            .product(name: "NIOTLS", package: "swift-nio"),
        ] + nio),
    room(
        "APISupport",
        imports: [
            "APICore", "Access", "AgentRuntime", "AnalysisKit", "Automation", "Cache", "ClusterState", "Egress",
            "Inputs", "Integrations", "JSON", "Learning", "MCP", "Orchestration", "Providers", "Raft", "RaftServer",
            "Secrets", "Storage", "Telemetry", "TextEncoding", "Workers", httpTypes, logging, protobuf,
        ]),
    room(
        "TaskAPI",
        imports: [
            "APICore", "APISupport", "Access", "AgentRuntime", "AnalysisKit", "Cache", "ClusterState", "Egress",
            "Graph", "JSON", "Learning", "Orchestration", "Raft", "RaftServer", "Secrets", "Storage", "Telemetry",
            "TextEncoding", "Workers", httpTypes, logging, protobuf,
        ]),
    room(
        "EventAPI",
        imports: [
            "APICore", "APISupport", "Access", "ClusterState", "Digests", "Egress", "JSON", "Orchestration", "Raft",
            "Storage", "Telemetry", "TextEncoding", httpTypes, logging, protobuf,
            .product(name: "HummingbirdCore", package: "hummingbird"),
            .product(name: "NIOHTTP1", package: "swift-nio"),
            .product(name: "NIOHTTPTypes", package: "swift-nio-extras"),
            .product(name: "NIOHTTPTypesHTTP1", package: "swift-nio-extras"),
            .product(name: "NIOWebSocket", package: "swift-nio"),
        ] + nio),
    room(
        "WorkerAPI",
        imports: [
            "APICore", "APISupport", "Access", "AgentRuntime", "ClusterState", "JSON", "Orchestration", "RaftServer",
            "Storage", "Telemetry", "TextEncoding", "Workers", httpTypes, logging, protobuf,
        ]),
    room(
        "GatewayAPI",
        imports: [
            "APICore", "APISupport", "Access", "ClusterState", "Egress", "JSON", "Orchestration", "Providers", "Raft",
            "RaftServer", "Storage", "Telemetry", "TextEncoding", "Workers", httpTypes, logging, protobuf,
        ]),
    room(
        "AdminAPI",
        imports: [
            "APICore", "APISupport", "Access", "AgentRuntime", "AnalysisKit", "Automation", "ClusterState", "Digests",
            "Egress", "Inputs", "Integrations", "JSON", "MCP", "Orchestration", "Providers", "Raft", "RaftServer",
            "Secrets", "Storage", "Telemetry", "TextEncoding", "Workers", httpTypes, logging, protobuf,
        ] + nio),
    room(
        "Node",
        imports: routeModules + [
            "APICore", "APISupport", "Access", "AgentRuntime", "AnalysisKit", "BuiltinAgents", "COpenSSL",
            "ClusterState", "Egress",
            "Automation", "Inputs", "JSON", "Learning", "Orchestration", "Postgres", "Programs", "Providers", "Raft",
            "Bolt", "Cache", "Digests", "Graph", "MCP", "RaftServer", "Redis", "Secrets", "SecurityAgents", "Workers",
            "AWS", "Storage", "Telemetry", "TextEncoding", "Threads", "WriteAheadLog", logging, protobuf, tracing, yams,
        ] + nio, also: optimizedForSize),
]

let command: [Target] = [
    room(
        "CLI",
        imports: [
            "AdminAPI", "APICore", "Access", "AgentRuntime", "AnalysisKit", "CArchive", "ClusterState", "Egress", "JSON",
            "Node", "Threads",
            "Orchestration", "Postgres", "Providers", "Raft", "RaftServer", "Storage", "Telemetry", "TextEncoding",
            "Graph", "Patches", "WriteAheadLog", logging, protobuf, yams,
            .product(name: "NIOHTTP1", package: "swift-nio"),
            .product(name: "NIOWebSocket", package: "swift-nio"),
            .product(name: "NIOSSL", package: "swift-nio-ssl"),
            .product(name: "ArgumentParser", package: "swift-argument-parser"),
        ] + nio, also: unoptimized),
    .plugin(name: "EmbedBuildInputs", capability: .buildTool()),
    .executableTarget(
        name: "amas", dependencies: ["CLI"], swiftSettings: settings, linkerSettings: staticRuntime + [allocator],
        plugins: ["EmbedBuildInputs"]),
]

let tools: [Target] = [
    room(
        "LoopbackClient",
        imports: nio + [
            httpTypes,
            .product(name: "NIOHTTP2", package: "swift-nio-http2"),
            .product(name: "NIOHTTPTypes", package: "swift-nio-extras"),
            .product(name: "NIOHTTPTypesHTTP2", package: "swift-nio-extras"),
            .product(name: "NIOSSL", package: "swift-nio-ssl"),
        ]),
    room(
        "RaftSimulation", imports: ["Clocks", "Raft", "WriteAheadLog", "ClusterState", protobuf], also: alwaysOptimized),
    .executableTarget(
        name: "amas-bench",
        dependencies: [
            "Access", "AgentRuntime", "ClusterState", "Learning", "Orchestration", "Raft", "RaftServer", "Egress",
            "Telemetry", "Threads", logging, protobuf, tracing,
            .product(name: "ArgumentParser", package: "swift-argument-parser"),
        ] + nio, swiftSettings: settings),
    .executableTarget(
        name: "amas-drill",
        dependencies: [
            "CTun", "LoopbackClient", "Programs", "RaftSimulation", "Telemetry", "Threads",
            .product(name: "ArgumentParser", package: "swift-argument-parser"),
            .product(name: "NIOHTTP1", package: "swift-nio"),
            .product(name: "Yams", package: "Yams"),
        ] + nio, swiftSettings: settings, linkerSettings: staticRuntime),
    .executableTarget(
        name: "amas-sim",
        dependencies: ["RaftSimulation", .product(name: "ArgumentParser", package: "swift-argument-parser")],
        swiftSettings: settings),
    .executableTarget(
        name: "provider-sim",
        dependencies: [
            .product(name: "NIOHTTP1", package: "swift-nio"),
            .product(name: "ArgumentParser", package: "swift-argument-parser"),
        ] + nio, swiftSettings: settings, linkerSettings: staticRuntime),
]

let testSupport: [Target] = [
    .target(
        name: "TestSupport", dependencies: ["LoopbackServer"], exclude: ["Python"],
        swiftSettings: settings),
    .target(
        name: "DiskFaults", dependencies: ["WriteAheadLog"], swiftSettings: settings),
    .target(name: "ThreadStop"),
    .target(name: "LoopbackServer", swiftSettings: settings),
    .target(
        name: "PlantedFaults",
        dependencies: agentBase + agentModules + ["COpenSSL", "LoopbackServer", "TestSupport"],
        swiftSettings: settings),
    .executableTarget(
        name: "faulty-worker", dependencies: agentBase + ["BuiltinAgents", logging], path: "Tests/Support/FaultyWorker",
        swiftSettings: settings),
]

let testTargets: [Target] = [
    tests(of: "TextEncoding"),
    tests(of: "JSON", with: ["TestSupport", "TextEncoding"]),
    tests(of: "Threads", with: ["LoopbackServer"]),
    tests(of: "Raft", with: ["TestSupport"], exclude: ["Scenarios/Files"]),
    tests(of: "WriteAheadLog", with: ["TestSupport"]),
    tests(of: "Postgres", with: ["TestSupport", logging]),
    tests(of: "Redis", with: ["LoopbackServer", "TestSupport", logging] + nio),
    tests(of: "MCP", with: ["Egress", "JSON", "LoopbackServer", logging]),
    tests(of: "Cache", with: ["LoopbackServer", "Redis", "Telemetry", "TestSupport", logging]),
    tests(
        of: "Telemetry",
        with: [
            "JSON", "TestSupport", "TextEncoding", logging, tracing,
        ]),
    tests(of: "ClusterState", with: ["Raft", "TestSupport", protobuf]),
    tests(of: "RaftServer", with: ["Clocks", "DiskFaults", "Raft", "TestSupport", "WriteAheadLog", logging] + nio),
    tests(
        of: "RaftSimulation",
        with: [
            "Raft", "TestSupport", "WriteAheadLog", "amas-sim",
            .product(name: "ArgumentParser", package: "swift-argument-parser"),
        ]),
    tests(of: "Egress", with: ["LoopbackServer", "TestSupport", logging]),
    tests(
        of: "Providers",
        with: [
            "Cache", "Egress", "JSON", "LoopbackServer", "Redis", "Telemetry", "TestSupport", logging,
            .product(name: "Yams", package: "Yams"),
        ],
        exclude: ["Conformance/Files"]),
    .testTarget(
        name: "ProviderSimTests",
        dependencies: [
            "provider-sim", "LoopbackClient", .product(name: "NIOHTTP1", package: "swift-nio"),
            .product(name: "ArgumentParser", package: "swift-argument-parser"),
        ] + nio, swiftSettings: settings),
    .testTarget(
        name: "DrillTests",
        dependencies: ["amas-drill", "LoopbackClient", "Programs", "RaftSimulation", "TestSupport"] + nio,
        swiftSettings: settings),
    tests(
        of: "Integrations", with: ["AnalysisKit", "CCmark", "COpenSSL", "Digests", "Egress", "JSON", "TextEncoding"]),
    tests(of: "Automation", with: ["Integrations", "JSON"]),
    tests(of: "Learning"),
    tests(of: "Bolt", with: ["LoopbackServer", "TestSupport"] + nio),
    tests(of: "Graph", with: ["Bolt", "JSON", "Postgres", "Storage", "Telemetry", "TestSupport", logging]),
    tests(of: "Programs"),
    .testTarget(name: "BenchTests", dependencies: ["amas-bench", "TestSupport"], swiftSettings: settings),
    tests(
        of: "Storage",
        with: [
            "TestSupport", "LoopbackServer", "Postgres", "ClusterState", "Raft", "Secrets", "Telemetry", "Egress",
            logging, protobuf,
        ]),
    .testTarget(
        name: "AgentsTests",
        dependencies: agentBase + agentModules + [
            "CArchive", "CCmark", "Digests", "Integrations", "LoopbackServer", "PlantedFaults", "TestSupport",
            "faulty-worker",
            "Patches", logging,
        ],
        swiftSettings: settings),
    tests(
        of: "Access",
        with: [
            "ClusterState", "Digests", "Egress", "LoopbackServer", "Raft", "RaftServer", "TestSupport", logging,
            protobuf,
        ]),
    tests(
        of: "Orchestration",
        with: [
            "AgentRuntime", "AnalysisKit", "JSON", "BuiltinAgents", "ClusterState", "CodeAgents", "Egress",
            "Postgres",
            "Providers", "Raft", "RaftServer", "Secrets", "Storage",
            "Telemetry",
            "DiskFaults", "LoopbackServer", "TestSupport", "WriteAheadLog", logging, protobuf,
        ] + nio),
    .testTarget(
        name: "APITests",
        dependencies: routeModules + [
            "AgentRuntime", "AnalysisKit", "JSON", "BuiltinAgents", "ClusterState", "Egress", "LoopbackClient",
            "APICore", "APISupport", "Digests", "Workers",
            "Automation", "Cache", "Graph", "Integrations", "LoopbackServer", "Orchestration", "Postgres",
            "Providers", "Raft", "RaftServer", "Secrets", "Storage", "Telemetry", "TestSupport", "TextEncoding",
            "WriteAheadLog", logging, protobuf, httpTypes,
            .product(name: "NIOSSL", package: "swift-nio-ssl"),
        ] + nio, swiftSettings: settings),
    .testTarget(
        name: "ProcessTests",
        dependencies: [
            "amas", "AgentRuntime", "AnalysisKit", "JSON", "CPlatform", "ClusterState", "LoopbackClient",
            "LoopbackServer", "Raft", "RaftServer",
            "Programs", "RaftSimulation", "TestSupport", "ThreadStop", "WriteAheadLog", "provider-sim",
        ],
        exclude: ["Clients"], swiftSettings: settings),
    tests(
        of: "amas",
        with: [
            "Bolt", "BuiltinAgents", "CLI", "Node", "AgentRuntime", "AnalysisKit", "JSON", "CPlatform",
            "LoopbackClient",
            "APICore", "APISupport", "Automation", "ClusterState", "Orchestration", "Postgres", "Storage", protobuf,
            "LoopbackServer", "PlantedFaults", "Raft", "RaftServer",
            "TestSupport", "TextEncoding", "WriteAheadLog", "provider-sim", logging,
            .product(name: "NIOSSL", package: "swift-nio-ssl"),
        ] + nio),
]

// SwiftPM links all test targets into one program. `./cluster/test --filter` names those that it runs, so that the
// others are not built.
let selectedTests = Context.environment["AMAS_TEST_TARGETS"]?.split(separator: " ").map(String.init)

// SwiftPM searches the index for XCTest cases, so the test targets need one even when `./cluster/swift` disables it.
if let store = Context.environment["TEST_INDEX_STORE"] {
    let flags = ["-index-store-path", store, "-index-ignore-system-modules", "-index-ignore-clang-modules"]
    for target in testTargets { target.swiftSettings = settings + [.unsafeFlags(flags)] }
}

let groups: [[Target]] = [
    group("Sources/Shims", shims),
    group("Sources/Base", base),
    group("Sources/Consensus", consensus),
    group("Sources/Services", services),
    group("Sources/Agents", agents),
    group("Sources/Engine", engine),
    group("Sources/Server", server),
    group("Sources/Command", command),
    group("Sources/Tools", tools),
    group("Tests/Support", testSupport),
    group("Tests/Swift", testTargets.filter { selectedTests?.contains($0.name) ?? true }),
]

let package = Package(
    name: "amas",
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),
        .package(url: "https://github.com/apple/swift-nio-extras", exact: "1.35.2"),
        .package(url: "https://github.com/apple/swift-nio-http2", exact: "1.46.0"),
        .package(url: "https://github.com/apple/swift-http-types", exact: "1.8.0"),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", exact: "1.7.3"),
        .package(url: "https://github.com/apple/swift-protobuf", exact: "1.39.0"),
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", exact: "2.28.1", traits: []),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
        .package(url: "https://github.com/jpsim/Yams", exact: "6.2.2"),
        .package(url: "https://github.com/LebJe/TOMLKit", exact: "0.6.0"),
    ],
    targets: groups.flatMap { $0 }
)
