# shellcheck shell=bash
# Runs Swift test targets; sourced by `test`.

# Arguments for every target, such as --skip.
test_arguments=()

# Replaces the current shell with one target's tests. Each target has its own process, so that its servers, signals and
# exit tests cannot affect another, and a timeout, so that a hanging test cannot hide the other results.
# usage: exec_target TARGET MINUTES [WRAPPER...]
exec_target() {
  # Starting all tests at once would make each last as long as the whole target, and servers' timeouts would expire.
  exec env NO_COLOR=1 SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH=$((8 * $(nproc))) \
    timeout --foreground --kill-after=10 "$2m" "${@:3}" \
    .build/debug/amasPackageTests.xctest --testing-library swift-testing --filter "^$1\\." "${test_arguments[@]}" \
    >"$test_logs/$1" 2>&1
}

# usage: report_target TARGET EXIT_CODE
report_target() {
  local log="$test_logs/$1"
  if [ "$2" = 0 ]; then
    # The total, skipped tests, and the statistics that some tests print.
    grep -E '^PII |^contract: | through the API: |^[0-9]+ plans, |" skipped: |Test run with' "$log"
    return
  fi
  grep -E '✘|^↳|error:|Fatal|fatal' "$log" | grep -vE '↳ (Testing Library Version|Target Platform)' |
    cut -c1-2000 | tail -60 || true
  tail -3 "$log"
  if [ "$2" = 124 ]; then
    say "$1 timed out. These tests started and did not finish:"
    # Pairs "◇ Test NAME started." with "✔ Test NAME passed after …" or "failed after …".
    sed -nE 's/^. Test (.*) (started\.|(passed|failed) after .*)$/\1/p' "$log" |
      sed -E 's/ with [0-9]+ test cases?$//' | grep -v '^case ' | sort | uniq -u
  fi
}

# usage: run_test_targets TARGET...
run_test_targets() {
  local target code failed="" simulator=RaftSimulationTests
  test_logs=$(mktemp -d) simulation=""
  trap 'rm -rf "$test_logs"; [ -z "$simulation" ] || kill "$simulation" 2>/dev/null' EXIT
  # The simulator has a virtual clock, so it can run in the CPU time that the other targets leave idle.
  if [[ " $* " == *" $simulator "* ]]; then
    exec_target $simulator 60 chrt --idle 0 &
    simulation=$!
  fi
  for target in "$@"; do
    [ "$target" != $simulator ] || continue
    code=0
    stage "testing $target"
    (exec_target "$target" 30) || code=$?
    report_target "$target" $code
    [ $code = 0 ] || failed="$failed $target"
  done
  if [ -n "$simulation" ]; then
    code=0
    stage "testing $simulator"
    wait "$simulation" || code=$?
    simulation=""
    report_target $simulator $code
    [ $code = 0 ] || failed="$failed $simulator"
  fi
  [ -z "$failed" ] || fail "failed:$failed"
  say "✓ all test targets passed"
}
