# Task queues to measure beside ours, and the Redis that holds their tasks and results; sourced by `bench`.

dramatiq_version=2.2.1
celery_version=5.7.0

install_queues() { install_python queues "dramatiq[redis]==$dramatiq_version" "celery[redis]==$celery_version" packaging; }

# Starts them in FOLDER, with Redis on PORT. A process for each processor, as both advise.
start_queues() {
  local folder=$1 port=$2
  export QUEUES_REDIS="redis://127.0.0.1:$port/0" PYTHONPATH="$benchmarks/tasks" PYTHONDONTWRITEBYTECODE=1
  mkdir -p "$folder/1" "$folder/2" "$folder/3"
  start_peer "$folder/1" redis-server --port "$port" --bind 127.0.0.1 --dir "$folder/1" --save "" --set-proc-title no
  await_peer "$folder/1" redis-cli -p "$port" ping
  start_peer "$folder/2" "$python" "${python%/*}/dramatiq" queues --processes "$(nproc)" --pid-file "$folder/2/own"
  await_peer "$folder/2" grep -q 'Worker process is ready' "$folder/2/log"
  start_peer "$folder/3" "$python" "${python%/*}/celery" --app queues worker --concurrency "$(nproc)" \
    --pidfile "$folder/3/own" --without-gossip --without-mingle --loglevel WARNING
  await_peer "$folder/3" "$python" "${python%/*}/celery" --app queues inspect ping
}
