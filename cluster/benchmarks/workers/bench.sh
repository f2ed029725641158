# Latency and throughput of a function with three checkpoints in Python and TypeScript, compared with DBOS and Temporal.
. "$project/cluster/lib/typescript.sh"

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"

measure() {
  command -v micromamba >/dev/null || fail "Temporal's server comes from conda-forge; install micromamba"
  install_conda temporalio-cli=1.7.0
  prepare_typescript
  install_python workers --constraint "$benchmarks/workers/constraints.txt" dbos temporalio
  run_python workers/measure_workers.py "$amas" "$conda/temporalio-cli/bin/temporal" --port "$port" --seconds "$seconds" --rounds "$rounds"
}
