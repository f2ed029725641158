# shellcheck shell=bash
# A failover of a local cluster's PostgreSQL to an asynchronous replica, for drills and tests. Source it after postgres.sh.
: "${data:?}"

is_replica_streaming() {
  PGPASSWORD=$(cat "$data/pg.password") "$(postgres_programs)/psql" -XAt -h "$(host_of 254)" -p "$(cat "$data/pg.port")" \
    -U amas -d postgres -c "SELECT count(*) > 0 FROM pg_stat_replication WHERE state = 'streaming'"
}

# usage: await_streaming t|f
await_streaming() {
  local end=$((SECONDS + 60))
  until [ "$(is_replica_streaming)" = "$1" ]; do
    [ "$SECONDS" -lt "$end" ] || fail "the replica's streaming state did not become $1; see $data/pg/replica.log"
    sleep 0.1
  done
}

# Starts a streaming replica, and cuts its connection once it has caught up.
start_lagging_replica() {
  local programs home
  programs=$(postgres_programs)
  home=$(readlink -f "$data/pg")
  echo "host replication amas samehost scram-sha-256" >>"$home/data/pg_hba.conf"
  as_postgres "$programs/pg_ctl" -D "$home/data" reload
  PGPASSWORD=$(cat "$data/pg.password") as_postgres "$programs/pg_basebackup" -h "$(host_of 254)" \
    -p "$(cat "$data/pg.port")" -U amas -D "$home/replica" --write-recovery-conf --checkpoint=fast --no-sync
  # A server needs a socket, and an abstract one takes neither a port nor a short path.
  as_postgres "$programs/pg_ctl" -D "$home/replica" -l "$home/replica.log" -w \
    -o "-c listen_addresses='' -c unix_socket_directories=@amas-replica-$$ -c max_connections=200 -c fsync=off" start
  await_streaming t
  echo "primary_conninfo = ''" >>"$home/replica/postgresql.auto.conf"
  as_postgres "$programs/pg_ctl" -D "$home/replica" reload
  await_streaming f
}

# Crashes the primary, promotes the replica, and restarts it at the primary's address.
promote_replica() {
  local programs home
  programs=$(postgres_programs)
  home=$(readlink -f "$data/pg")
  as_postgres "$programs/pg_ctl" -D "$home/data" -m immediate -w stop
  as_postgres "$programs/pg_ctl" -D "$home/replica" -w promote
  as_postgres "$programs/pg_ctl" -D "$home/replica" -m fast -w stop
  rm -r "${home:?}/data"
  mv "$home/replica" "$home/data"
  start_postgres "$(cat "$data/pg.port")" "$data/pg.password"
}
