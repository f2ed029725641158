# Latency and throughput of a small task, compared with Dramatiq and Celery.
. "$benchmarks/lib/peers.sh"
. "$benchmarks/lib/without-peers.sh"
. "$benchmarks/tasks/queues.sh"

products="amas"
packages="$server_packages wrk"
accepted_flags="--amas --no-peers"
requests=${requests:-200000}
[ "$peers" = no ] || products+=" amas-bench"

# usage: tasks_without_peers NODE_URL KEY
tasks_without_peers() {
  local code='func total(_ items: [Item]) -> Int {\n    // TODO: discounts\n    // FIXME: overflow\n    items.count\n}'
  measure_requests tasks tasks/s "$1/api/v1/tasks" "$2" \
    "{\"title\":\"Markers\",\"task_type\":\"notes\",\"parameters\":{\"code\":\"$code\"}}" '"status":"completed"'
}

measure() {
  [ "$peers" = no ] || install_queues
  start_cluster
  local key
  key=$(cat "$folder/cluster/api-key")
  (use_data "$folder/cluster" && load_cluster &&
    "$amas" agents create --name "Notes for later" --tool markers --type notes --prompt-file - >/dev/null <<<"What is left?")
  [ "$peers" = yes ] || { tasks_without_peers "http://127.0.0.1:$((port + 1))" "$key"; return; }
  step "starting Dramatiq and Celery"
  start_queues "$folder/queues" "$((port + 100))"
  measured "$bench" tasks --ours "http://127.0.0.1:$((port + 1))" --data "$folder/cluster" --key "$key" --type notes \
    --queues "'$python' '$benchmarks/tasks/queues.py'" --queues-folder "$folder/queues" --dramatiq "$dramatiq_version" --celery "$celery_version" \
    --redis "$(redis-server --version | sed -n 's/.* v=\([0-9.]*\).*/\1/p')" \
    --folder "$folder" --seconds "$seconds" --rounds "$rounds" --requests "$requests"
}
