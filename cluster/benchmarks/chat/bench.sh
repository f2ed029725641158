# Conversation turns that call a tool and stream a reply, compared with DBOS.
. "$benchmarks/lib/setups.sh"

products="amas provider-sim"
packages="$server_packages python3"

measure() { run_setups chat/measure_chat.py --simulator "$binaries/provider-sim"; }
