# The turns of a long conversation, and what idle conversations cost.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-1000000}

measure() {
  run_python conversations/measure_conversations.py "$amas" --port "$port" --conversations "$requests"
}
