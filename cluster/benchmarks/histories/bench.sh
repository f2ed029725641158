# Memory, capacity and restart time with many waiting tasks that have long histories.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-30000}
seconds=${seconds:-60}

measure() {
  run_python histories/measure_histories.py "$amas" --port "$port" --tasks "$requests" --seconds "$seconds" --checkpoints 20
  run_python histories/measure_histories.py "$amas" --port "$port" --tasks "$(((requests + 9) / 10))" --seconds "$seconds" \
    --checkpoints 500
}
