# Python agents that wait: many delays, a long chat, and a fan-out.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-100000}

measure() {
  run_python agents/measure_agents.py "$amas" --port "$port" --tasks "$requests" --seconds "$seconds"
}
