# shellcheck shell=bash disable=SC2154  # `bench` sets project, folder, seconds and rounds.
# Measures tasks and router on AMAS alone, with wrk; sourced by `bench`.

# Appends "requests/s p50 p99" to FILE. usage: run_wrk FILE CLIENTS SECONDS URL KEY BODY EXPECTED_TEXT
run_wrk() {
  local output
  output=$(wrk -t1 -c"$2" -d"$3"s --timeout 30s -s "$project/cluster/lib/post.lua" "$4" -- "${@:5}")
  grep -q '^measured ' <<<"$output" || fail "requests to $4 failed: $output"
  sed -n 's/^measured //p' <<<"$output" >>"$1"
}

column_median() { cut -d ' ' -f "$2" "$1" | LC_ALL=C sort -g | sed -n "$(((rounds + 1) / 2))p"; }

# usage: measure_requests NAME UNIT URL KEY BODY EXPECTED_TEXT
measure_requests() {
  local connections results _
  run_wrk /dev/null 8 3 "${@:3}" # warm-up
  for connections in 1 64; do
    results="$folder/$1-$connections"
    for _ in $(seq "$rounds"); do run_wrk "$results" "$connections" "$seconds" "${@:3}"; done
    print_figure "$1_throughput_$connections" "$(column_median "$results" 1)" "$2"
    print_figure "$1_p50_$connections" "$(column_median "$results" 2)" ms
    print_figure "$1_p99_$connections" "$(column_median "$results" 3)" ms
  done
}

# usage: tasks_without_peers NODE_URL KEY
tasks_without_peers() {
  local code='func total(_ items: [Item]) -> Int {\n    // TODO: discounts\n    // FIXME: overflow\n    items.count\n}'
  measure_requests tasks tasks/s "$1/api/v1/tasks" "$2" \
    "{\"title\":\"Markers\",\"task_type\":\"notes\",\"parameters\":{\"code\":\"$code\"}}" '"status":"completed"'
}

# usage: router_without_peers NODE_URL KEY
router_without_peers() {
  local url="$1/v1/chat/completions" messages='"messages":[{"role":"user","content":"Which member may fail?"}]'
  measure_requests router requests/s "$url" "$2" "{\"model\":\"healthy\",$messages}" '"choices"'
  measure_requests router_stream requests/s "$url" "$2" "{\"model\":\"healthy\",$messages,\"stream\":true}" '[DONE]'
}
