import APICore
import JSON
import Orchestration

extension Schemas {
    static let clusterAdministration: [NamedSchema] = [
        ("Cluster", cluster),
        ("ClusterSettings", clusterSettings(of: "integer")),
        ("ClusterSettingsChange", clusterSettings(of: ["integer", "null"])),
        ("Drain", object(["drain": ["type": "boolean", "default": true]], isClosed: true)),
        ("LeadershipTransfer", object(["member_id": positive], isClosed: true)),
        ("MemberChange", memberChange),
        ("NewMember", newMember),
        ("Replacement", replacement),
    ]

    private static let cluster = record([
        "cluster_id": nullable(string), "generation": integer, "machine_version": integer, "term": integer,
        "leader": nullable(string), "node": string, "role": string, "ready": boolean,
        "unready_reason": nullable(string), "has_quorum": boolean, "failure_tolerance": integer,
        "seen_by": [
            "type": "string",
            "description": "Source of this membership view: the leader, or this node if there is no leader.",
        ],
        "seen_seconds_ago": number, "members": list(of: member), "total": integer, "next_cursor": nullable(string),
        "changing": [
            "type": "array", "items": integer, "description": "Members that have not reached their target role.",
        ],
        "waits_for": nullable(string), "alarms": list(of: record(["alarm": string, "member": string])),
        "clock": clusterClock,
        "indices": ["type": "object"], "state_hash": string,
        "tasks": ["type": "object", "additionalProperties": integer],
    ])

    private static let clusterClock = record([
        "majority_agrees": boolean, "unsettled_jump_seconds": integer, "deletion_lag_seconds": integer,
    ])

    private static let newMemberFields: [String: JSONValue] = [
        "member_id": positive, "peer_address": text(matching: "^.+:[0-9]{1,5}$", example: "10.0.0.4:7121"),
        "name": text(1...limits.memberNameBytes),
    ]

    private static let newMember = object(
        newMemberFields.merging(["role": ["type": "string", "enum": ["voter", "gateway"], "default": "voter"]]) { $1 },
        required: ["member_id", "peer_address"], isClosed: true)

    private static let replacement: JSONValue = [
        "anyOf": [
            object(newMemberFields, required: ["member_id", "peer_address"], isClosed: true),
            object(
                [
                    "incarnation": [
                        "type": "string", "pattern": "^[0-9a-fA-F]{1,16}$",
                        "description":
                            "Incarnation of the same member's new data directory, as printed by `amas init`.",
                    ]
                ], required: ["incarnation"], isClosed: true),
        ]
    ]

    private static let memberChange = object([
        "member_ids": list(of: integer), "done": boolean, "waits_for": nullable(string),
        "voters": ["type": "integer", "description": "Number of voters after the change."],
        "tolerance_before": [
            "type": "integer", "description": "Number of additional voter failures that the cluster tolerates now.",
        ],
        "tolerance": [
            "type": "integer", "description": "Number of voter failures that the cluster tolerates after the change.",
        ],
    ])

    private static let member = record([
        "member_id": integer, "name": string,
        "role": ["type": "string", "enum": .array(MemberStatus.Role.allCases.map { .string("\($0)") })],
        "leader": boolean, "self": boolean,
        "status": ["type": "string", "enum": .array(MemberStatus.Condition.allCases.map { .string("\($0)") })],
        "reachable": boolean,
        "waits_for": [
            "type": ["string", "null"], "description": "What prevents the member from reaching its target role.",
        ],
        "availability": [
            "type": ["string", "null"],
            "description": "Whether the member is assigned tasks, according to the replicated state.",
        ],
        "peer_address": nullable(string), "http_address": nullable(string), "version": nullable(string),
        "machine_version_max": nullable(integer), "boot_id": nullable(integer), "slots": nullable(integer),
        "used_slots": nullable(integer), "match_index": nullable(integer), "lag_entries": nullable(integer),
        "clock_skew_seconds": nullable(number),
        "last_contact_seconds": nullable(number), "round_trip_seconds": nullable(number),
    ])
}
