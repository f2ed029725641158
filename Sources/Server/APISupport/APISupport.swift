// What the route modules share. `TaskAPI`, `EventAPI`, `WorkerAPI`, `GatewayAPI` and `AdminAPI` import this module and not
// each other, so that they compile side by side. Routes read the replicated state, query PostgreSQL for what has left it,
// and propose commands. They store nothing, and propose only in response to a request.
//
// `TaskReader` finds a task, `TaskCommands` proposes changes to it, and `TaskSubmission` checks a new one. `BaseAPI`
// creates them once for all features.
