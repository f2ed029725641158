import Testing

@testable import Redis

@Suite("Redis URLs")
struct EndpointTests {
    @Test(
        "a URL gives the server and the credentials",
        arguments: [
            ("redis://cache", "redis://cache:6379/0", nil, nil),
            ("redis://redis_1:7000/", "redis://redis_1:7000/0", nil, nil),
            ("rediss://:p%40ss%2F@cache.example:6380/3", "rediss://cache.example:6380/3", nil, "p@ss/"),
            ("redis://ann:secret@[::1]:7000", "redis://[::1]:7000/0", "ann", "secret"),
            ("REDIS://secret@10.0.0.1", "redis://10.0.0.1:6379/0", nil, "secret"),
        ] as [(String, String, String?, String?)])
    func valid(url: String, description: String, user: String?, password: String?) throws {
        let endpoint = try RedisEndpoint(url: url)
        #expect(endpoint.description == description && endpoint.user == user && endpoint.password == password)
        var dumped = ""
        dump(endpoint, to: &dumped)
        #expect(dumped == "- \(description)\n")
    }

    @Test(
        "an invalid URL is rejected without being quoted",
        arguments: [
            "", "secret", "http://:secret@cache", "redis://:secret@", "redis://:secret@cache:0",
            "redis://:secret@cache:70000", "redis://:secret@cache/one", "redis://:secret@cache/-1",
            "redis://cache?password=secret", "redis://ann:12/secret@cache", "redis://:sec#secret@cache",
        ])
    func invalid(url: String) {
        let error = #expect(throws: RedisError.self) { try RedisEndpoint(url: url) }
        #expect(error?.description.contains("secret") == false)
    }
}
