import JSON
import LoopbackClient
import Testing

/// Who somebody is, and what they may do, is known to the cluster and not to one node.
extension ProcessTests {
    @Test("who is let in by one node is let in by all, and who loses that at one node loses it at all")
    func access() async throws {
        try await ClusterProcesses.run { cluster in
            let door = cluster.ports[0]
            try await cluster.makeUser("ann", roles: ["viewer", "cluster_admin"])
            let (first, second) = (try await cluster.logIn("ann"), try await cluster.logIn("ann"))
            try await cluster.expectOneSocket(forTicketOf: first)

            let title = #"{"title":"a program's"}"#
            let made = try await cluster.request(door, "POST", "/api/v1/auth/api-keys", body: title, key: first).json
            let key = try #require(made["key"]?.stringValue)
            let id = try #require(made["key_id"]?.stringValue)
            try await cluster.expectRefusal(of: key, with: 401) {
                try await cluster.request(door, "DELETE", "/api/v1/auth/api-keys/\(id)", key: first)
            }
            try await cluster.expectRefusal(of: first, with: 401) {
                try await cluster.request(door, "POST", "/api/v1/auth/logout", key: first)
            }
            // The other login is none the worse for it.
            try await cluster.expectRefusal(of: second, with: 403) {
                try await cluster.request(door, "PATCH", "/api/v1/users/ann", body: #"{"roles":["viewer"]}"#)
            }
        }
    }
}

extension ClusterProcesses {
    /// Every node lets a credential in until something is taken from it at the first one. Then every node refuses it,
    /// and the others close the WebSockets that it has opened.
    /// - Parameter take: the request that takes it.
    fileprivate func expectRefusal(
        of credential: String, with status: Int, after take: () async throws -> HTTPReply
    ) async throws {
        try await untilAllAnswer(200, to: credential)
        var sockets: [WebSocketClient] = []
        for port in ports.dropFirst() {
            sockets.append(try await WebSocketClient.open(try await RawConnection.open(port: port), key: credential))
        }
        let reply = try await take()
        #expect((200..<300).contains(reply.status), "\(reply.text)")
        try await untilAllAnswer(status, to: credential)
        for socket in sockets {
            #expect(await socket.closeCode() == 4401)
            socket.connection.close()
        }
    }

    /// Asks for something that takes the role `cluster_admin`.
    private func untilAllAnswer(_ status: Int, to credential: String) async throws {
        for node in nodes {
            try await until("\(node.name) answers \(status)") {
                try await request(node.port, "GET", "/api/v1/cluster", key: credential).status == status
            }
        }
    }

    /// All nodes are shown a ticket at once.
    fileprivate func expectOneSocket(forTicketOf credential: String) async throws {
        try await untilAllAnswer(200, to: credential)
        let reply = try await request(ports[0], "POST", "/api/v1/auth/ws-ticket", key: credential)
        let path = "/api/v1/ws?ticket=\(try #require(reply.json["ticket"]?.stringValue))"
        let statuses: [Int] = try await withThrowingTaskGroup(of: Int.self) { group in
            for port in ports {
                group.addTask {
                    try await self.request(port, "GET", path, WebSocketClient.handshake, key: nil).status
                }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        #expect(statuses.sorted() == [101, 401, 401])
    }
}
