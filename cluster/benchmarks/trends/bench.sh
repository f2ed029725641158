# Latency of trends and regressions on a large database.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-1000000}

measure() {
  run_python trends/measure_trends.py "$amas" --port "$port" --tasks "$requests"
}
