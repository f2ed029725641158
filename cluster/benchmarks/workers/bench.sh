# Latency and throughput of functions with checkpoints in Python and TypeScript, compared with DBOS and Temporal.
. "$project/cluster/lib/typescript.sh"
. "$benchmarks/lib/setups.sh"

products="amas"
packages="$server_packages python3"

measure() {
  if [ "${part:-mixed}" = mixed ]; then
    command -v micromamba >/dev/null || fail "Temporal's server and Node come from conda-forge; install micromamba"
    [ "$peers" = no ] || install_conda temporalio-cli=1.7.0
    prepare_typescript
  fi
  run_setups workers/measure_workers.py --temporal "$conda/temporalio-cli/bin/temporal"
}
