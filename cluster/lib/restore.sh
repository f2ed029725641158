# The steps of "Restore" in docs/backup.md, for containers; sourced by `compose/up` and `k8s/recover`.
#
# A backup is a folder with state.backup, postgres.dump and SHA256SUMS. The caller defines two commands, which pass their input on:
#   on_first_node ARGUMENT...   amas, with the configuration and the volume of voter 1, which does not run
#   as_owner PROGRAM ...        a client of PostgreSQL, connected as the owner of the tables

parts=(state.backup postgres.dump)
database=""

# usage: choose_database keep|replace
choose_database() {
  [[ $1 =~ ^(keep|replace)$ ]] || usage_error "--database must be keep or replace"
  database=$1
}

checksums() { (cd "$1" && sha256sum "${parts[@]}"); }

require_backup() {
  local name
  for name in "${parts[@]}" SHA256SUMS; do [ -s "$1/$name" ] || usage_error "$1 is not a backup: $name is missing"; done
  [ "$(checksums "$1")" = "$(<"$1/SHA256SUMS")" ] || fail "the backup is damaged: it does not match its SHA256SUMS"
}

# Whether a stopped node has no data. Sets `said` to what it says of that. usage: is_empty AMAS_COMMAND...
is_empty() {
  said=$("$@" recover-quorum --config /etc/amas/amas.yaml 2>&1 </dev/null) || true
  [[ $said = *"data directory "*" is empty"* ]]
}

# A log that is left would go on beside the new one. usage: require_empty_folder NODE ADVICE AMAS_COMMAND...
require_empty_folder() { is_empty "${@:3}" || fail "$1 is not lost; to discard its data, $2. Details:"$'\n'"$said"; }

# Makes a backup that is there whole or not at all.
# usage: write_backup FOLDER COMMAND, which is told the name of a file and the draft folder, and prints that file
write_backup() (
  [ ! -e "$1" ] || usage_error "$1 already exists"
  umask 077
  mkdir -p "$(dirname "$1")"
  draft=$(mktemp -d "$1.XXXXXX")
  trap 'rm -rf "$draft"' EXIT
  # In this order: the dump must have all that has left the state.
  for name in "${parts[@]}" SHA256SUMS; do "$2" "$name" "$draft" >"$draft/$name"; done
  require_backup "$draft"
  sync "$draft"/* "$draft"
  mv -T "$draft" "$1"
  sync "$(dirname "$1")"
  say "✓ $1, $(du -sh "$1" | cut -f 1), not encrypted"
)

# usage: restore_backup FOLDER [FLAG_OF_AMAS...]
restore_backup() {
  local table findings restore=(on_first_node backup restore - --config /etc/amas/amas.yaml "${@:2}")
  eventually "PostgreSQL responds" as_owner psql -Xc SELECT </dev/null
  # Before the dump can take the place of anything: is the backup sound, and the database this cluster's and out of use?
  findings=$("${restore[@]}" --dry-run --allow-missing-history <"$1/state.backup")
  table=$(as_owner psql -XAtc "SELECT to_regclass('projection')" </dev/null)
  # Nodes make the tables anew in an empty database, so these do not show that the history is there.
  [ -z "$table" ] || [ -n "$database" ] ||
    fail "PostgreSQL has tables. Use --database keep if they are intact, or --database replace to load the dump instead"
  if [ -z "$table" ] || [ "$database" = replace ]; then
    # The dump may not know of these.
    grep '^undone' <<<"$findings" || true
    step "loading the dump"
    as_owner pg_restore --clean --if-exists --single-transaction <"$1/postgres.dump"
  fi
  step "restoring the state"
  "${restore[@]}" <"$1/state.backup"
}

# usage: has_three_voters CLIENT
has_three_voters() { "$1" cluster status -o json | grep -E '"failure_tolerance": ?1'; }
