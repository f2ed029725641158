# Conversation turns that call a tool and stream a reply, compared with DBOS.

products="amas provider-sim"
packages="$server_packages python3"
accepted_flags="--amas"

measure() {
  install_python workers --constraint "$benchmarks/workers/constraints.txt" dbos temporalio
  run_python chat/measure_chat.py "$amas" --simulator "$binaries/provider-sim" --port "$port" --seconds "$seconds" --rounds "$rounds"
}
