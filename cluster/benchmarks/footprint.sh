# What a node takes of disk and memory, and how soon it is ready; sourced by `bench`.
. "$benchmarks/lib/etcd.sh"

products="amas"
packages="$server_packages $etcd_packages binutils procps python3"
accepted_flags="--amas"
minutes=${minutes:-60}

footprint_settling_seconds=10

# usage: footprint_figure NAME UNIT OURS [ETCD]
footprint_figure() {
  local peer='"peer":null,"peer_name":null,"ratio":null'
  [ $# -lt 4 ] || peer="\"peer\":$4,\"peer_name\":\"$(etcd_name)\",\"ratio\":$(LC_ALL=C awk "BEGIN { printf \"%.2f\", $4 / $3 }")"
  printf '{"name":"footprint_%s","ours":%s,%s,"unit":"%s"}\n' "$1" "$3" "$peer" "$2"
}

file_mebibytes() { du -m --apparent-size "$1" | cut -f1; }

# Of the largest of the processes of these pid files.
resident_mebibytes() {
  local file
  for file in "$@"; do awk '/^VmRSS:/ { printf "%.0f\n", $2 / 1024 }' "/proc/$(cat "$file")/status"; done | sort -n | tail -n 1
}

# What the children of a node add to it, of the node where that is most. The program's own pages they share with it.
tools_mebibytes() {
  local file child
  for file in "$data"/nodes/*/pid; do
    for child in $(pgrep -P "$(cat "$file")"); do cat "/proc/$child/status" 2>/dev/null || true; done |
      awk '/^RssAnon:/ { sum += $2 } END { printf "%.0f\n", sum / 1024 }'
  done | sort -n | tail -n 1
}

amas_member_stop() { stop_process "$data/nodes/node$1/pid" 60; }
amas_member_start() { start_node "node$1"; }
amas_member_ready() { curl -sf -m 1 -o /dev/null "http://127.0.0.1:$((port + $1))/readyz"; }
etcd_member_stop() {
  local pid
  pid=$(cat "$folder/etcd/$1/pid")
  kill "$pid"
  until is_over "$pid"; do sleep 0.05; done
}
etcd_member_start() { "$folder/etcd/$1/start"; }
etcd_member_ready() { curl -sf -m 1 -o /dev/null "http://127.0.0.1:$((port + 101 + 10 * $1))/health"; }

# The median time from the start of stopped members until all of them are ready. usage: start_milliseconds amas|etcd ID...
start_milliseconds() {
  local kind=$1 id begun end _
  shift
  for _ in $(seq "$rounds"); do
    for id in "$@"; do "${kind}_member_stop" "$id" & done
    wait
    begun=${EPOCHREALTIME/[.,]/} end=$((SECONDS + patience_seconds))
    for id in "$@"; do "${kind}_member_start" "$id"; done
    for id in "$@"; do
      until "${kind}_member_ready" "$id"; do
        [ "$SECONDS" -lt "$end" ] || fail "member $id of $kind did not become ready"
        sleep 0.01
      done
    done
    echo $(((${EPOCHREALTIME/[.,]/} - begun) / 1000))
  done | sort -n | sed -n "$(((rounds + 1) / 2))p"
}

footprint_beside_etcd() {
  local ours theirs
  strip -o "$folder/stripped" "$amas"
  footprint_figure stripped_binary MiB "$(file_mebibytes "$folder/stripped")" "$(file_mebibytes "$(command -v etcd)")"
  sleep "$footprint_settling_seconds"
  footprint_figure resident_idle MiB "$(resident_mebibytes "$data"/nodes/*/pid)" "$(resident_mebibytes "$folder"/etcd/*/pid)"
  ours=$(start_milliseconds amas 1)
  theirs=$(start_milliseconds etcd 1)
  footprint_figure start_node ms "$ours" "$theirs"
  ours=$(start_milliseconds amas 1 2 3)
  theirs=$(start_milliseconds etcd 1 2 3)
  footprint_figure start_cluster ms "$ours" "$theirs"
}

footprint_under_load() {
  local minute ours
  "$project/cluster/lib/wait-ready" "$data" "$patience_seconds"
  for minute in $(seq "$minutes"); do
    # A request that failed is told, and is no reason to lose the hour: only accepted tasks are counted.
    "$project/cluster/lib/load" "$AMAS_URL" --rate "$rate" --seconds 60 --accepted "$folder/accepted" >/dev/null || true
    ours=$(resident_mebibytes "$data"/nodes/*/pid) || fail "a node exited under load"
    say "minute $minute of $minutes: $(wc -l <"$folder/accepted") tasks, $ours MiB"
  done
  [ -s "$folder/accepted" ] || fail "no task was accepted"
  footprint_figure accepted tasks "$(wc -l <"$folder/accepted")"
  footprint_figure resident_loaded MiB "$ours"
  footprint_figure tools_loaded MiB "$(tools_mebibytes)"
  ours=$(start_milliseconds amas 1)
  footprint_figure start_node_loaded ms "$ours"
}

measure() {
  make_certificates
  start_etcd "$folder/etcd" "$((port + 100))" "$folder/certs" 50 500
  start_cluster
  use_data "$folder/cluster"
  load_cluster
  footprint_beside_etcd
  kill_processes
  footprint_under_load
}
