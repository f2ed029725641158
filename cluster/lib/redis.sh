# shellcheck shell=bash disable=SC2154
# A private Redis on loopback, with a password and without persistence; sourced by `up`.

# Creates the configuration and redis.url if they are missing, and starts the server. usage: start_redis PORT
start_redis() {
  local port=$1 password
  alive "$data/redis.pid" && return 0
  await_end "$data/redis.pid"
  port_free "$port" || fail "port $port is in use, so Redis cannot start"
  if [ ! -s "$data/redis.url" ]; then
    password=$(openssl rand -hex 24)
    (
      umask 077
      cat >"$data/redis.conf" <<CONFIG
bind 127.0.0.1
port $port
requirepass $password
save ""
maxmemory 256mb
maxmemory-policy allkeys-lru
# The scripts recognize the process by its command line.
set-proc-title no
CONFIG
      printf 'redis://:%s@127.0.0.1:%s' "$password" "$port" >"$data/redis.url"
    )
  fi
  setsid redis-server "$data/redis.conf" --dir "$data" >>"$data/redis.log" 2>&1 </dev/null 9>&- &
  printf '%s' "$!" >"$data/redis.pid"
  await_start "$data/redis.pid"
  for _ in $(seq 1200); do
    alive "$data/redis.pid" || break
    port_free "$port" || return 0
    sleep 0.05
  done
  tail -n 5 "$data/redis.log" >&2
  fail "Redis did not start; see $data/redis.log"
}
