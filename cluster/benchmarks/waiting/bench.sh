# Memory and CPU time of tasks that wait for a model.

products="amas provider-sim"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-10000}

measure() {
  run_python waiting/measure_waiting.py "$amas" --port "$port" --tasks "$requests" --simulator "$binaries/provider-sim"
}
