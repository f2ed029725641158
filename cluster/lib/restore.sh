# The steps of "Restore" in runbooks.md, for containers; sourced by `compose/up` and `k8s/recover`.
#
# A backup is a folder with state.backup and postgres.dump. The caller defines two commands, which pass their input on:
#   on_first_node ARGUMENT...   amas, with the configuration and the volume of voter 1, which does not run
#   as_owner PROGRAM ...        a client of PostgreSQL, connected as the owner of the tables

require_backup() {
  local name
  command -v jq >/dev/null || fail "jq is not installed"
  for name in state.backup postgres.dump; do [ -s "$1/$name" ] || usage_error "$1 is no backup: it has no $name"; done
}

# A log that is left would go on beside the new one. usage: require_empty_folder NODE ADVICE AMAS_COMMAND...
require_empty_folder() {
  local said
  said=$("${@:3}" recover-quorum --config /etc/amas/amas.yaml 2>&1 </dev/null) || true
  [[ $said = *"data folder "*" is empty"* ]] || fail "$1 is not lost; to give its data up, $2. It says:"$'\n'"$said"
}

# Makes a backup that is there whole or not at all. usage: write_backup FOLDER COMMAND..., which prints the part that it is told
write_backup() (
  [ ! -e "$1" ] || usage_error "$1 exists already"
  umask 077
  draft=$(mktemp -d "$1.XXXXXX")
  trap 'rm -rf "$draft"' EXIT
  # In this order: the dump must have all that has left the state.
  for name in state.backup postgres.dump; do "${@:2}" $name >"$draft/$name"; done
  sync "$draft"/* "$draft"
  mv -T "$draft" "$1"
  sync "$(dirname "$1")"
  say "✓ $1, $(du -sh "$1" | cut -f 1), not encrypted"
)

# Sets `revision` to that of the backup. usage: restore_backup FOLDER
restore_backup() {
  local table
  on_first_node backup verify - <"$1/state.backup" >&2
  eventually "PostgreSQL answers" as_owner psql -Xc SELECT </dev/null
  table=$(as_owner psql -XAtc "SELECT to_regclass('projection')" </dev/null)
  if [ -n "$table" ]; then
    step "PostgreSQL has its tables: the dump is not loaded"
  else
    step "loading the dump"
    as_owner pg_restore --single-transaction <"$1/postgres.dump"
  fi
  step "restoring the state"
  revision=$(on_first_node backup restore - --config /etc/amas/amas.yaml <"$1/state.backup" | sed -n 's/^revision *//p')
}

is_worked_off() { [ "$("$@" cluster status -o json | jq '.tasks.queued + .tasks.unpersisted')" = 0 ]; }

# usage: cancel_stranded_tasks CLIENT_COMMAND...
cancel_stranded_tasks() {
  step "waiting for an empty queue, to cancel the tasks that only PostgreSQL knows (step 7 of the runbook, revision $revision)"
  eventually "the queue is worked off" is_worked_off "$@"
  as_owner psql -X -v "revision=$revision" <"$project/cluster/cancel-stranded-tasks.sql"
}
