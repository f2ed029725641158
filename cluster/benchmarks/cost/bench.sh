# Allocations, context switches and writes per operation, and the cost of an idle node.

products="amas provider-sim"
packages="$server_packages python3 gcc libc6-dev"
accepted_flags="--amas"
requests=${requests:-4000}
clients=${clients:-64}

measure() {
  run_python cost/measure_cost.py "$amas" --port "$port" --simulator "$binaries/provider-sim" --operations "$requests" \
    --clients "$clients" --seconds "$seconds"
}
