# Event latency and node memory with many WebSocket clients.

products="amas amas-bench"
packages="$server_packages"
accepted_flags="--amas"
clients=${clients:-5000}

measure() {
  # Each client needs a file descriptor. The nodes raise their own limit.
  ulimit -n "$(ulimit -Hn)"
  local files
  files=$(ulimit -n)
  [ "$files" = unlimited ] || [ "$files" -gt $((clients + 200)) ] ||
    fail "$clients clients need one file descriptor each, but the limit is $files; raise it or lower --clients"
  start_cluster
  measured "$bench" events --data "$folder/cluster" --clients "$clients" --seconds "$seconds" --rounds "$rounds"
}
