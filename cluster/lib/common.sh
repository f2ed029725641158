# Shared by the scripts of this folder; sourced, never run.
set -euo pipefail

project=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
data="$project/.amas"

say() { printf '%s\n' "$*" >&2; }
step() { printf '▸ %s\n' "$*" >&2; }
fail() { printf 'error: %s\n' "$*" >&2; exit 1; }
usage_error() { printf 'error: %s\ntry: %s --help\n' "$*" "$0" >&2; exit 2; }

# Puts the value of a flag that needs one into `value`. Not by a subshell: its exit would be lost among arguments.
flag_value() {
  [ $# -ge 2 ] && [ -n "$2" ] || usage_error "$1 needs a value"
  value=$2
}

# Prints the absolute path of a binary named on the command line.
program_at() { [ -f "$1" ] && [ -x "$1" ] || usage_error "$1 is not an executable file"; realpath -- "$1"; }

# The folder need not exist: only `up` makes it.
use_data() { data=$(realpath -m -- "$1"); }

# Whether `up` has made the folder: nothing else is ever removed or written to.
is_cluster_folder() { [ -f "$data/lock" ]; }

# For those that change what runs: one at a time. The lock ends with this script; what it starts must not inherit it (9>&-).
lock_data() {
  exec 9<>"$data/lock"
  flock -n 9 || fail "another script is running in $data"
}

load_cluster() {
  [ -f "$data/cluster.env" ] || fail "no cluster in $data; start one with ./cluster/up"
  set -a
  # shellcheck disable=SC1091
  . "$data/cluster.env"
  set +a
}

port_free() { ! (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# Whether a process has ended, also if nobody has been told of its end yet.
is_over() {
  local state
  state=$(sed -n 's/^State:[[:space:]]*//p' "/proc/$1/status" 2>/dev/null) || return 0
  case $state in ''|Z*|X*) return 0 ;; *) return 1 ;; esac
}

# Whether the process of a pid file runs and is the one that was started: a number is given to another process sooner or later,
# and a process that nobody has collected has no command line any more. Ours name their configuration.
alive() {
  local pid_file=$1 pid="" configuration arguments argument _
  [ -f "$pid_file" ] || return 1
  case $pid_file in
    */haproxy.pid) configuration="${pid_file%/*}/haproxy.cfg" ;;
    */redis.pid) configuration="${pid_file%.pid}.conf" ;;
    */prometheus.pid|*/alertmanager.pid) configuration="${pid_file%.pid}.yml" ;;
    *) configuration="${pid_file%/*}/amas.yaml" ;;
  esac
  read -r pid 2>/dev/null <"$pid_file" || true
  [ -n "$pid" ] || return 1
  # Who becomes another program has no command line for a moment, and neither has who is about to be over.
  for _ in {1..100}; do
    mapfile -d '' arguments 2>/dev/null <"/proc/$pid/cmdline" || return 1
    [ ${#arguments[@]} -eq 0 ] && ! is_over "$pid" || break
    sleep 0.02
  done
  for argument in "${arguments[@]}"; do
    [ "$argument" != "$configuration" ] || return 0
  done
  return 1
}

# Waits for a process that has been killed to be over. It holds its folder until its files are closed: when its command line is
# gone already, and before somebody is told of its end.
await_end() {
  local pid _
  [ -f "$1" ] || return 0
  pid=$(cat "$1")
  for _ in $(seq 500); do
    ! is_over "$pid" || return 0
    [ -z "$(tr -d '\0' 2>/dev/null <"/proc/$pid/cmdline")" ] || alive "$1" || return 0
    sleep 0.02
  done
}

# Waits a moment for a process that was just started: before it has become its program it cannot be told from this script.
await_start() {
  local _
  for _ in $(seq 100); do
    alive "$1" && return 0
    kill -0 "$(cat "$1")" 2>/dev/null || return 0
    sleep 0.02
  done
}

# Whether the node in this folder has been told to end and has not done so yet. Without an answer nobody knows.
is_ending() {
  # shellcheck disable=SC1091
  case $(. "$1/node.env" && curl -s -m 2 "$http/api/v1/health") in
    *'"draining":true'*) return 0 ;;
    '') return 2 ;;
    *) return 1 ;;
  esac
}

# Waits for a node that is about to end, or to answer: one that drains keeps its folder and its ports until it is gone.
await_departure() {
  local name=$1 folder="$data/nodes/$1" end=$((SECONDS + 60)) said="" answer
  while alive "$folder/pid"; do
    answer=0
    is_ending "$folder" || answer=$?
    [ "$answer" -ne 1 ] || return 0
    [ "$SECONDS" -lt "$end" ] || fail "$name is running but neither responds nor exits; see ./cluster/logs $name"
    if [ "$answer" != "$said" ]; then
      case $answer in
        0) step "$name is shutting down; it will restart after it exits" ;;
        *) step "$name is not responding; waiting up to a minute. Resume a paused node with ./cluster/kill $name CONT" ;;
      esac
      said=$answer
    fi
    sleep 0.05
  done
}

# Ends the process of a pid file: politely, then, after the given seconds, not.
stop_process() {
  local pid_file=$1 seconds=$2 _
  if alive "$pid_file"; then
    kill -TERM "$(cat "$pid_file")" 2>/dev/null || true
    for _ in $(seq $((seconds * 20))); do
      alive "$pid_file" || break
      sleep 0.05
    done
    ! alive "$pid_file" || kill -KILL "$(cat "$pid_file")" 2>/dev/null || true
    await_end "$pid_file"
  fi
  rm -f "$pid_file"
}

# Where the node with this number is reached, or with 254 what the nodes share: on loopback, unless the cluster has a network of
# its own, whose first three bytes are in the file `subnet` (chaos/lib/up).
host_of() { if [ -f "$data/subnet" ]; then printf '%s.%s' "$(<"$data/subnet")" "$1"; else printf 127.0.0.1; fi; }

node_names() { sed -n 's/^name=//p' "$data"/nodes/*/node.env 2>/dev/null || true; }

# Starts one node as its folder says. It is up when its port answers, not when this returns.
start_node() {
  local name=$1 folder="$data/nodes/$1"
  [ -d "$folder" ] || fail "no node $name in $data; the nodes are: $(node_names | tr '\n' ' ')"
  alive "$folder/pid" && return 0
  await_end "$folder/pid"
  ulimit -n "$(ulimit -Hn)" 2>/dev/null || true
  # A node that was upgraded by itself has a program of its own.
  local program="$data/amas"
  [ ! -x "$folder/amas" ] || program="$folder/amas"
  # In a network of its own, a node has to be taken to its place there.
  local launcher=()
  [ ! -x "$data/launch" ] || launcher=("$data/launch" "$name")
  # In the environment, because a node of an earlier version would reject the setting in its file.
  local redis=()
  [ ! -f "$data/redis.url" ] || [ -n "${AMAS_REDIS_URL+set}${AMAS_REDIS_URL_FILE+set}" ] ||
    redis=("AMAS_REDIS_URL_FILE=$data/redis.url")
  # What clients of the cluster need to know is no business of its nodes, nor of the tools that they start.
  setsid env -u AMAS_URL -u AMAS_NODES -u AMAS_TOKEN -u AMAS_PG -u AMAS_PIDS "${redis[@]}" "${launcher[@]}" "$program" serve --config "$folder/amas.yaml" >>"$folder/log" 2>&1 </dev/null 9>&- &
  printf '%s' "$!" >"$folder/pid"
  # The shell would report the death of the job, when the demo kills the leader.
  disown
  await_start "$folder/pid"
  write_environment
}

# `AMAS_PIDS` follows every start; the rest was fixed by `up`.
write_environment() {
  local pids="" name
  for name in $(node_names); do
    ! alive "$data/nodes/$name/pid" || pids="$pids,$name=$(cat "$data/nodes/$name/pid")"
  done
  {
    cat "$data/fixed.env"
    printf 'AMAS_PIDS=%s\n' "${pids#,}"
  } >"$data/cluster.env.new"
  chmod 600 "$data/cluster.env.new"
  mv "$data/cluster.env.new" "$data/cluster.env"
}

# No promise of speed: it only turns a hang into a failure.
patience_seconds=180

# Repeats the command, in a subshell, until it succeeds. usage: eventually WHAT COMMAND...
eventually() {
  local end=$((SECONDS + patience_seconds)) said
  until said=$("${@:2}" 2>&1); do
    [ "$SECONDS" -lt "$end" ] || fail "timed out waiting until $1: $(tail -n 5 <<<"$said")"
    sleep 0.2
  done
}

# Runs `swift build` in the current directory. usage: swift_build debug|release ARGUMENT...
swift_build() {
  "$project/cluster/swift" build -c "$@" 2>&1 | "$project/cluster/lib/progress" >&2 ||
    fail "the build failed; run: cd $PWD && $project/cluster/swift build -c $*"
}

# The times are those of docs/contributing.md. usage: announce_build WHAT debug|release
announce_build() {
  local minutes=10
  [ "$2" = debug ] || minutes=20
  step "building $1 ($2); on two cores, a first build takes about $minutes minutes"
}

# Prints where the program is. Needs packages.sh. usage: build_amas TREE debug|release [PRODUCT]
build_amas() {
  local product=${3:-amas}
  require_swift
  # shellcheck disable=SC2086
  require_packages $swift_packages
  [ "$product" != amas ] || [ ! -x "$1/cluster/dashboard" ] || "$1/cluster/dashboard" || exit
  announce_build "$product in $1" "$2"
  (cd "$1" && swift_build "$2" --product "$product") || exit
  realpath "$1/.build/$2/$product"
}
