import APICore
import APISupport
import ClusterState
import JSON
import Orchestration
import Raft
import Storage

/// What a channel looks like now: for a client whose offset can no longer be resumed from.
enum ChannelSnapshot {
    /// What a client is told that has lost events: how the channel is now, and from where on it gets them again.
    static func reset(
        of channel: EventChannel, in state: ClusterState, reason: String, tenant: String, filter: EventFilter? = nil,
        visibility: TaskVisibility?, limits: APILimits
    ) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("type", "reset")
                json.field("channel", channel.name)
                json.field("reason", reason)
                json.field("epoch", StreamEpoch.name(of: state))
                json.field("offset", EventOffset.end(of: state.index).description)
                let snapshot = Self.json(
                    of: channel, in: state, tenant: tenant, filter: filter, visibility: visibility, limits: limits)
                json.field("snapshot", raw: snapshot)
            }
        }
    }

    /// The live tasks that a channel shows; none for one that is not about tasks.
    /// - Parameters:
    ///   - visibility: nil: all are shown.
    ///   - isShown: told what the policy has said of who made a task; nil: it has not been asked.
    static func tasks(
        of channel: EventChannel, in state: ClusterState, tenant: String, filter: EventFilter?,
        visibility: TaskVisibility?, limits: APILimits, where isShown: (Bool?) -> Bool
    ) -> [TaskView] {
        // Few people make many tasks. Their names are bytes.
        var known: [[UInt8]: Bool] = [:]
        func isVisible(_ task: TaskView) -> Bool {
            guard let visibility else { return true }
            let ownership = task.spec.ownership
            let creator = Array("\(ownership.team)/\(ownership.owner)".utf8)
            if let answer = known[creator] { return answer }
            let answer = isShown(visibility.shows(tasksOf: ownership, grace: grace))
            known[creator] = answer
            return answer
        }
        switch channel {
        case .task(let id):
            guard let task = TaskKey(tenant: tenant, id: id).flatMap({ state.task($0) }) else { return [] }
            return isVisible(task) ? [task] : []
        case .tasks, .agents:
            return state.tasks(tenant: tenant, limit: limits.snapshotTasks) { task in
                !task.status.isTerminal && filter?.admits(EventFilter.Subject(task.spec)) ?? true && isVisible(task)
            }.tasks
        case .stream, .providers, .cluster: return []
        }
    }

    /// The policy was asked a moment ago: its word must not end while the snapshot is made.
    private static let grace = Duration.seconds(1)

    /// Null for a task that is not live.
    /// - Parameter visibility: has been asked about everybody whose tasks there may be; nil: all are shown.
    static func json(
        of channel: EventChannel, in state: ClusterState, tenant: String, filter: EventFilter?,
        visibility: TaskVisibility?, limits: APILimits
    ) -> [UInt8] {
        let tasks = tasks(
            of: channel, in: state, tenant: tenant, filter: filter, visibility: visibility, limits: limits
        ) { $0 == true }
        return JSONWriter.document { json in
            switch channel {
            case .task:
                guard let view = tasks.first else { return json.null() }
                // What lies on the disk is fetched by the client: nobody waits for a disk here.
                let whole = (try? StoredTask(view, in: state, within: .memory))?.encoded()
                if let whole, whole.count <= limits.eventBytes {
                    json.raw(whole)
                } else {
                    withoutContent(view, &json)
                }
            case .tasks, .agents:
                json.object { json in
                    json.name("tasks")
                    json.array(of: tasks) { json, view in brief(view, &json) }
                }
            case .stream: json.null()
            case .providers:
                json.object { json in
                    json.name("providers")
                    json.array(of: state.providers) { json, provider in
                        json.object { json in
                            json.field("provider", provider.id)
                            json.field("state", provider.breaker.name)
                            json.field("cause", provider.cause?.name)
                            json.field("epoch", provider.epoch.rawValue)
                            json.field("disabled", provider.isDisabled)
                            json.field("message", provider.record.message.isEmpty ? nil : provider.record.message)
                        }
                    }
                }
            case .cluster:
                json.object { json in
                    json.name("members")
                    json.array(of: state.nodes) { json, node in
                        json.object { json in
                            json.field("member_id", node.id.rawValue)
                            json.field("name", node.record.name)
                            json.field("status", node.status.name)
                        }
                    }
                }
            }
        }
    }

    private static func brief(_ view: TaskView, _ json: inout JSONWriter) {
        json.object { json in
            json.field("task_id", view.key.id)
            json.field("status", view.status.name)
            json.field("progress", view.progressPercent)
            json.field("attempt", view.record.attempt)
            json.field("revision", view.revision.rawValue)
        }
    }

    private static func withoutContent(_ view: TaskView, _ json: inout JSONWriter) {
        json.object { json in
            json.field("task_id", view.key.id)
            json.field("status", view.status.name)
            json.field("summary", view.record.summary.isEmpty ? nil : view.record.summary)
            json.field("revision", view.revision.rawValue)
            json.field("result_url", "/api/v1/tasks/\(view.key.id)")
        }
    }
}
