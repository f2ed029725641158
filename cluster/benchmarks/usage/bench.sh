# Latency of usage reports on a large ledger.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-1000000}

measure() {
  run_python usage/measure_usage.py "$amas" --port "$port" --calls "$requests"
}
