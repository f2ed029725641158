// The HTTP server. It serves the route groups that it is given, and knows none of them.
//
// A request arrives through Hummingbird's HTTP/1 channel, behind `RequestGuard`, which rejects what the parser cannot
// read and what takes too long. Under TLS a connection may use HTTP/2 instead (`Connections/`); each of its streams is
// served like a connection with one request. `Responder` then assigns IDs, matches the route, authenticates, applies
// the rate limit, reads the body and completes the response, as the route's `RouteTraits` declare. `RouteAuthorizer`
// checks task ownership and the operator's policy before the handler runs.
//
// Every failure is a `Problem`. The statuses that follow from a route's declaration are in `Route+Statuses.swift`, and
// the tests check every response against them. APICore write through `RequestHandler.propose(_:for:)`, which puts the
// audit event into the command. `APILimits` has every bound.
