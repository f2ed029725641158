# shellcheck shell=bash
# Runs Swift test targets; sourced by test-steps.sh.
: "${project:?}"
. "$project/cluster/lib/packages.sh"
. "$project/cluster/lib/python.sh"

test_logs="$project/.build/test-run"
# shellcheck disable=SC2034
target_packages="$server_packages prometheus pgbouncer"

# usage: targets_need_amas TARGET...
targets_need_amas() { [[ " $* " == *" AmasTests "* || " $* " == *" ProcessTests "* ]]; }

# These targets have a virtual clock or none, so they can run at idle priority. usage: target_only_computes TARGET
target_only_computes() { [[ $1 =~ ^(ClusterState|Integrations|Learning|Raft|RaftSimulation|WriteAheadLog)Tests$ ]]; }

# Installs the Python packages if one of the targets starts a Python program. usage: install_target_python TARGET...
install_target_python() {
  if grep -rqE 'PythonProgram|ArcadeDBServer|\.build/python' "${@/#/Tests/Swift/}"; then install_test_python; fi
}

# Each target has its own process, so that its servers, signals and exit tests cannot affect another, and a timeout, so
# that a hanging test cannot hide the other results. usage: run_target TARGET PATTERN [ARGUMENT...]
run_target() {
  local minutes=30 code=0 tests_per_core=8 log="$test_logs/$1${2:+.filtered}.full.log"
  ! target_only_computes "$1" || minutes=60
  # One of these tests runs up to three nodes.
  [ "$1" != AmasTests ] || tests_per_core=3
  # Starting all tests at once would make each last as long as the whole target, and servers' timeouts would expire.
  # The nodes that the tests start would read AMAS_TEST_TARGETS as a setting.
  env -u AMAS_TEST_TARGETS NO_COLOR=1 SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH=$((tests_per_core * $(nproc))) \
    timeout --foreground --kill-after=10 "${minutes}m" \
    .build/debug/amasPackageTests.xctest --testing-library swift-testing --filter "^$1\\.${2:+.*($2)}" "${@:3}" \
    >"$log" 2>&1 || code=$?
  report_target "$1" $code "$log"
  return $code
}

# ProcessTests prints lines such as "log of NAME node1: …" for every test. usage: print_node_logs_of_failed_tests LOG
print_node_logs_of_failed_tests() {
  local test node
  sed -nE 's/^✘ Test (.*) failed after .*/\1/p' "$1" | sed -E 's/ with [0-9]+ test cases?$//' | while read -r test; do
    for node in node{1..9}; do
      grep -aF "log of $test $node: " "$1" | tail -n 10 | cut -c"$((${#test} + 9))-$((${#test} + 700))" || true
    done
  done
}

# usage: report_target TARGET EXIT_CODE LOG
report_target() {
  local log=$3
  if [ "$2" = 0 ]; then
    # The total, skipped tests, and the statistics that some tests print.
    grep -E '^PII |^batched commands|^contract: | through the API: |^[0-9]+ plans, |" skipped: |Test run with' "$log"
    return
  fi
  print_node_logs_of_failed_tests "$log"
  grep -E '✘|^↳|error:|Fatal|fatal' "$log" | grep -vE '↳ (Testing Library Version|Target Platform)|^log of ' |
    cut -c1-2000 | tail -60 || true
  tail -3 "$log"
  if [ "$2" = 124 ]; then
    say "$1 timed out. These tests started and did not finish:"
    # Pairs "◇ Test NAME started." with "✔ Test NAME passed after …" or "failed after …".
    sed -nE 's/^. Test (.*) (started\.|(passed|failed) after .*)$/\1/p' "$log" |
      sed -E 's/ with [0-9]+ test cases?$//' | grep -v '^case ' | sort | uniq -u
  fi
}
