# What the built-in roles allow, for Open Policy Agent. AMAS asks only about what they have allowed already: a policy can
# take away, and never give. Begin with this one, and add conditions. The input is
#
#   {"subject": {"id": "ann", "tenant": "default", "roles": ["user"]},
#    "action": "task:cancel",
#    "resource": {"type": "task", "id": "task_01...", "owner": "ann"},
#    "context": {"address": "192.0.2.7", "method": "POST", "path": "/api/v1/tasks/task_01.../cancel"}}
#
# where a resource has no id if it is about several of a type. The owner is who has made the task, or done what a record
# of the audit chain tells. Lists, WebSockets and notifications show many tasks: there AMAS asks about each owner, and
# names no task. So hide tasks by their owner: a rule about an id keeps nobody from seeing the task in a list. An answer
# holds for five seconds.
package amas.authz

import rego.v1

default allow := false

allow if {
	some role in input.subject.roles
	input.action in permissions[role]
	is_reached
}

# Whose a task is matters for what is done to it. Whoever may read tasks reads everybody's.
is_reached if not input.resource.owner

is_reached if input.action == "task:read"

is_reached if input.resource.owner == input.subject.id

is_reached if {
	some role in input.subject.roles
	role in {"analyst", "manager", "admin"}
}

viewer := {"task:read", "agent:read", "analytics:read", "provider:read", "account:use", "contract:read"}

user := viewer | {"task:create", "task:execute", "task:cancel", "task:delete", "provider:use", "secret:use", "secret:write"}

manager := user | {"agent:admin", "queue:work", "task:approve", "integration:read", "integration:use", "integration:admin"}

cluster_admin := {"cluster:read", "cluster:admin", "system:monitor", "account:use", "contract:read"}

permissions := {
	"viewer": viewer,
	"user": user,
	"analyst": user,
	"manager": manager,
	"admin": (manager | cluster_admin) | {
		"provider:admin", "secret:admin", "user:read", "user:admin", "audit:read", "system:backup",
	},
	"cluster_admin": cluster_admin,
}
