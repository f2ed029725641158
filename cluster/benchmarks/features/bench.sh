# The cost per task of the cache, rules and the graph.

products="amas"
packages="$server_packages python3 wrk"
accepted_flags="--amas"

measure() {
  install_test_python
  run_python features/measure_features.py "$amas" --port "$port" --seconds "$seconds" --rounds "$rounds"
}
