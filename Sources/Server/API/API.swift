// The room API: what clients see of a node, over HTTP and WebSocket.
//
// A request comes in through Hummingbird's HTTP/1 channel. Two handlers of ours stand before it in each connection:
// `RequestGuard` (what the parser refuses, what takes too long) and `WebSocketUpgrade`. Under TLS a connection may
// speak HTTP/2 instead (`Connections/`): each of its streams is served like a connection with one request. `Responder`
// does for every request what every request needs: ids, route, access, limits (`Rates/`), body, answer. The route table
// (`Routes.swift`) says which handler answers, what the caller must be allowed, and what OpenAPI tells; the statuses that
// follow from that are in `Route+Statuses.swift`, and the tests hold every answer to them. Handlers are extensions of
// `Handlers`, one subject a file: they read the replicated state, ask the task store for what has left it, propose
// commands. Whatever goes wrong is a `Problem`; what other rooms refuse becomes one in `Problem+Mapping.swift` and
// nowhere else.
//
// `Models/` is the cluster as one model, for clients of the OpenAI API: what they send becomes a request to the
// providers' router, which answers without the log. `Providers/` shows operators the same providers and lets them act.
//
// Events go out through `Hub`, which reads them from the state's window and hands them to a `HubShard` on each event
// loop; `SocketHandler` is one client, `WebSocketSession` its protocol as a value. `Events/` has what happened to one
// task, as a list and as a stream: `TaskHistory` joins the same window with what PostgreSQL keeps. `Analytics/` and
// `Notifications/` show what PostgreSQL makes of its rows.
//
// `Policy/` asks the operator's policy, if there is one, about requests, and about what lists and events may show.
//
// Every write goes through `Handlers.propose(_:for:)`, which puts into the command who asked for it; whom `Responder`
// turns away it notes. `Accounts/` is how people and programs log in and who they are, `Audit/` what they did. Who is
// let in is for the room `Access` to decide.
//
// What this room needs of others it declares in `Services/`: `ClusterService`, `TaskStore` (`TaskQueries` of Storage
// conforms), and what `Access` judges. It keeps nothing on disk and decides nothing about tasks. `APIServer` is the
// door for `amas`; `APILimits` has every bound.
