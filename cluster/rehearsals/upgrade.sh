# "Upgrade" and "Roll back" of docs/upgrades.md.

if [ -z "$previous" ]; then
  # The list travels with every copy of the repository; its tags may not.
  read -r tag commit < <(grep -v '^#' "$project/cluster/releases" | tail -n 1)
  tree="$project/.build/previous/$tag"
  mkdir -p "$tree"
  git -C "$project" archive "$commit" | tar -xf - -C "$tree" ||
    fail "release $tag is not in this clone; run: git fetch --unshallow"
  previous=$(build_amas "$tree" debug)
fi
! cmp -s "$previous" "$current" || fail "$previous and $current are the same binary"

machine_version() { "$1" version | sed -n '1s/.*machine version \([0-9]*\).*/\1/p'; }
old=$(machine_version "$previous") new=$(machine_version "$current")

# Fills the log until every node has a snapshot beyond this index: each program must start from those of the other.
has_snapshots_after() {
  local url _
  for _ in 1 2 3 4 5 6; do submit "$(openssl rand -hex 8)" "$(large_task)"; done
  for url in ${AMAS_NODES//,/ }; do AMAS_URL=$url holds /cluster ".indices.snapshot > $1" || return 1; done
}

# Each round continues all earlier conversations and begins one, so each program reads what the other has stored.
conversations_since=13 round=0
take_turns() {
  [ "$old" -ge $conversations_since ] || return 0
  [ $round -gt 0 ] || api /agents -o /dev/null --json \
    '{"agent_id": "rehearsal_chat", "name": "rehearsal_chat", "queue": "rehearsal_chat", "conversation": true}'
  round=$((round + 1))
  PYTHONPATH="$project/Sources/Python" python3 -B "$project/cluster/rehearsals/take_turns.py" $round ||
    fail "a conversation has failed in round $round"
}

# Each node leads once it is back, so that both programs lead followers of the other.
roll_to() {
  local number folder
  eventually "there are new snapshots" has_snapshots_after "$(api /cluster | jq .indices.applied)"
  for number in 1 2 3; do
    folder="$data/nodes/node$number"
    stop_process "$folder/pid" "$patience_seconds"
    ln -sfn "$1" "$folder/amas"
    launch "node$number"
    await_cluster
    [ "/proc/$(pid_of "node$number")/exe" -ef "$1" ] || fail "node$number does not run $1"
    eventually "node$number is leader" amas cluster transfer-leadership "$number"
    take_turns
    await_tasks
  done
}

step "starting the previous release (state machine version $old)"
export AMAS_CLUSTER_LOG_MEGABYTES=1
prepare_cluster "$previous"
start_cluster
start_load
take_turns

step "upgrading with rollback still possible"
AMAS_CLUSTER_COMPAT_VERSION=$old roll_to "$current"
holds /cluster ".machine_version == $old" || fail "the state machine version changed, so rollback is impossible"

step "rolling back"
roll_to "$previous"

step "finalizing the upgrade (state machine version $new)"
roll_to "$current"
eventually "the new version is active" holds /cluster ".machine_version == $new"
take_turns
await_tasks
stop_load
verify_tasks "$work/accepted"
