# Throughput and rejection latency at five times the capacity.

products="amas"
packages="$server_packages python3 wrk"
accepted_flags="--amas"
seconds=${seconds:-30}

measure() {
  run_python overload/measure_overload.py "$amas" --port "$port" --seconds "$seconds"
}
