// Events and streams over WebSockets, server-sent events and pages.
//
// `Hub` reads events from the state's window and passes them to a `HubShard` on each event loop. `SocketHandler` is one
// client, and `WebSocketSession` is its protocol as a value. `TaskHistory` joins the same window with the events that
// PostgreSQL has of one task.
//
// `ChatRoutes` serves conversation tokens. `PublicConversation` decides what they see, and `Reply` is one turn's part of that.
