# Hit rate and latency of the cache of archived tasks.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-100000}

measure() {
  run_python cache/measure_cache.py "$amas" --port "$port" --tasks "$requests"
}
