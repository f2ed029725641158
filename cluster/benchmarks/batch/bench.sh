# Throughput of tasks that are submitted in batches.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-10000}

measure() {
  run_python batch/measure_batch.py "$amas" --port "$port" --tasks "$requests" --rounds "$rounds"
}
