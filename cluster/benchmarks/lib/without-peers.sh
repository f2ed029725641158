# Measures tasks and router on AMAS alone, with wrk.

# Appends "requests/s p50 p99" to FILE. usage: run_wrk FILE CLIENTS SECONDS URL KEY BODY EXPECTED_TEXT
run_wrk() {
  local output
  output=$(wrk -t1 -c"$2" -d"$3"s --timeout 30s -s "$benchmarks/lib/post.lua" "$4" -- "${@:5}")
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
