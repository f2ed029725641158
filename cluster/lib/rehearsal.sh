# What the rehearsals share; sourced by `rehearse`.

# Two requests each. The load does not wait for answers, so a starved machine must keep up with it.
tasks_per_second=2
load_pid=""

# `work` outlasts the cluster in `data`.
begin_rehearsal() {
  # Neither the caller's own cluster nor the caller's login is touched.
  unset "${!AMAS_@}"
  work=$(realpath "$(mktemp -d -t amas-rehearsal.XXXXXXXX)")
  data="$work/cluster"
  export XDG_CONFIG_HOME="$work" no_proxy=127.0.0.1
  : >"$work/accepted"
  trap end_rehearsal EXIT
  trap 'exit 130' INT TERM
}

end_rehearsal() {
  local code=$? name
  [ -z "$load_pid" ] || { kill -KILL "$load_pid" && wait "$load_pid"; } 2>/dev/null || true
  if [ "$code" -ne 0 ]; then
    say "the rehearsal failed; the nodes' last warnings and errors:"
    for name in $(node_names); do grep -vE '"level":"(info|notice)"' "$data/nodes/$name/log" | tail -n 5 >&2 || true; done
  fi
  destroy_cluster
  rm -rf "$work"
}

destroy_cluster() {
  local name
  for name in $(node_names); do
    ! alive "$data/nodes/$name/pid" || kill -KILL "$(pid_of "$name")"
  done
  for name in $(node_names); do await_end "$data/nodes/$name/pid"; done
  "$project/cluster/down" --purge --data "$data" 2>/dev/null
}

# Makes three nodes, and starts their PostgreSQL. usage: prepare_cluster PROGRAM [CLUSTER_ID]
prepare_cluster() {
  local tries=10
  mkdir -m 700 "$data"
  touch "$data/lock"
  ln -s "$1" "$data/amas"
  # Below the ports that the kernel gives to outgoing connections.
  until port=$((10000 + RANDOM % 90 * 100)) && "$project/cluster/lib/prepare" "$data" 3 "$port" "${2-}" 2>"$work/said"; do
    ((--tries)) || fail "cannot prepare a cluster: $(<"$work/said")"
  done
  start_postgres "$(<"$data/pg.port")" "$data/pg.password"
  make_service_role "$(<"$data/pg.port")" "$data/pg.password" "$data/pg.service.password"
  write_environment
  load_cluster
}

# In a subshell: this one would remark on each of its children that is killed.
launch() { (for name in "$@"; do start_node "$name"; done); }

start_cluster() {
  launch node1 node2 node3
  (start_haproxy)
  await_cluster
}

await_cluster() {
  "$project/cluster/lib/wait-ready" "$data" "$patience_seconds"
  eventually "the cluster tolerates a failure" holds /cluster '.failure_tolerance == 1'
}

pid_of() { cat "$data/nodes/$1/pid"; }
amas() { "$data/amas" "$@"; }
sql() { "$(postgres_programs)/psql" -XqAt -v ON_ERROR_STOP=1 "$AMAS_PG" -c "$1"; }
authorized() { curl -sS -m "$patience_seconds" -H "Authorization: Bearer $AMAS_TOKEN" "$@"; }

# Asks again where a starved machine answers 503: failures are counted by the load alone. usage: api PATH [CURL_ARGUMENT...]
api() { authorized -f --retry 5 "$AMAS_URL/api/v1$1" "${@:2}"; }

# usage: holds PATH JQ_CONDITION
holds() { [ "$(api "$1" | jq "$2")" = true ]; }

# Prints the task's id. usage: submit IDEMPOTENCY_KEY [JSON with further fields]
submit() {
  jq '{title: "Rehearsal", task_type: "code_analysis", parameters: {code: "eval(x)"}} + .' <<<"${2:-null}" |
    api /tasks -H "Idempotency-Key: $1" --json @- | jq -r .task_id
}

# Fields of a task that waits to be executed, and is too large for a row of the state.
large_task() { openssl rand -base64 45000 | jq -Rs '{auto_execute: false, parameters: {code: .}}'; }

# Prints these tasks, one a line. usage: read_tasks FILE_OF_IDS
read_tasks() { sed "s|.*|url = $AMAS_URL/api/v1/tasks/&|" "$1" | authorized -f --fail-early --retry 5 -K - | jq -c .; }
are_completed() { [ -s "$1" ] && read_tasks "$1" | jq -r 'select(.status == "completed").task_id' | diff - "$1"; }

# usage: says PATTERN COMMAND...
says() { "${@:2}" | grep -E -- "$1"; }

# The command must fail with these words. usage: refuses WORDS COMMAND...
refuses() {
  ! "${@:2}" >"$work/said" 2>&1 && grep -qF -- "$1" "$work/said" || fail "${*:2} should fail with \"$1\": $(<"$work/said")"
}

start_load() {
  "$project/cluster/lib/load" "$AMAS_URL" --rate "$tasks_per_second" --accepted "$work/accepted" >"$work/load" &
  load_pid=$!
  await_tasks 1
}

has_accepted() { [ "$(wc -l <"$work/accepted")" -ge "$1" ]; }
# So that no step passes without work. usage: await_tasks [COUNT]
await_tasks() { eventually "more tasks are accepted" has_accepted $(($(wc -l <"$work/accepted") + ${1:-3})); }

stop_load() {
  local pid=$load_pid
  load_pid=""
  kill -TERM "$pid"
  wait "$pid" || fail "requests failed: $(<"$work/load")"
  say "✓ $(jq -r '"\(.requests) requests without retries, \(.failed) failed, the longest \(.longest_ms) ms"' "$work/load")"
}

have_one_state() {
  local url
  [ "$(for url in ${AMAS_NODES//,/ }; do AMAS_URL=$url api /cluster; done |
    jq -s 'length == 3 and (map(.state_hash) | unique | length) == 1')" = true ]
}

is_projected() { [ -z "$(comm -23 <(sort "$1") <(sql "SELECT task_id FROM tasks WHERE status = 'completed'" | sort))" ]; }

# usage: verify_tasks FILE_OF_IDS
verify_tasks() {
  eventually "every acknowledged task is completed" are_completed "$1"
  eventually "PostgreSQL has them" is_projected "$1"
  eventually "all nodes have the same state hash" have_one_state
  # A node that differs from the others mends itself, and would agree by now.
  ! compgen -G "$data/nodes/*/data/set-aside" || fail "a node has set its data directory aside"
  eventually "the audit chain is valid" holds /audit/verify .sound
  say "✓ all $(wc -l <"$1") acknowledged tasks are completed and in PostgreSQL; one state hash; the audit chain is valid"
}
