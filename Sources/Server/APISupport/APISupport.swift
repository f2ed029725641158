// The route groups that `APICore` serves, with one directory for each subject. `BaseAPI` lists the groups that every
// feature builds on, and the features in `Node` add their own. API read the replicated state, query PostgreSQL for
// what has left it, and propose commands. This module stores nothing, and proposes only in response to a request.
//
// `TaskReader` finds a task, `TaskCommands` proposes changes to it, and `TaskSubmission` checks a new one.
//
// `Models/` serves clients of the OpenAI and Anthropic APIs through the providers' router, without the log.
//
// `Hub` reads events from the state's window and passes them to a `HubShard` on each event loop. `SocketHandler` is one
// client, and `WebSocketSession` is its protocol as a value. `TaskHistory` joins the same window with the events that
// PostgreSQL has of one task.
