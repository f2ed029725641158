# shellcheck shell=bash disable=SC2034,SC2154
# Operators and workers beside thousands of visitors who wait for a reply.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-5000}
seconds=${seconds:-60}

measure() {
  run_python visitors/measure_visitors.py "$amas" --port "$port" --visitors "$requests" --seconds "$seconds"
}
