# Latency of lists, searches and analytics on a large database.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-1000000}

measure() {
  run_python queries/measure_queries.py "$amas" --port "$port" --tasks "$requests"
}
