# Programs that are measured beside ours; sourced by `bench`.

# Starts a command in FOLDER, which its arguments name; its output goes to FOLDER/log.
start_peer() {
  local own=$1
  shift
  setsid "$@" </dev/null >"$own/log" 2>&1 &
  printf '%s' "$!" >"$own/pid"
  # Nobody need be told of its end.
  disown
}

# Waits until a command succeeds.
await_peer() {
  local own=$1 _
  shift
  for _ in $(seq 600); do
    ! "$@" >/dev/null 2>&1 || return 0
    kill -0 "$(cat "$own/pid")" 2>/dev/null || break
    sleep 0.2
  done
  tail -n 5 "$own/log" >&2
  fail "${own##*/}: the benchmark peer did not start"
}
