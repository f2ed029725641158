# A private PostgreSQL on loopback; sourced by `up` and `down`.

# Holds its folder when root starts it.
postgres_parent=/var/tmp

postgres_programs() {
  local folder
  folder=$(ls -d /usr/lib/postgresql/*/bin 2>/dev/null | sort -V | tail -1)
  [ -n "$folder" ] || fail "PostgreSQL's server programs are missing; run: apt-get install -y --no-install-recommends postgresql"
  printf '%s' "$folder"
}

# PostgreSQL refuses to run as root: there it runs as its own user, in a folder of that user outside ours.
as_postgres() {
  if [ "$(id -u)" -eq 0 ]; then
    (cd / && exec runuser -u postgres -- "$@")
  else
    "$@"
  fi
}

# Creates HOME/data with the password in HOME/password. usage: run_initdb PROGRAMS HOME [OPTION...]
run_initdb() {
  as_postgres "$1/initdb" "${@:3}" -D "$2/data" -U amas -A scram-sha-256 --pwfile="$2/password" -E UTF8 --locale=C.UTF-8
}

# Like run_initdb, but only the first call runs initdb, which takes a second. The later ones copy its result. No new file
# is synced, since that takes seconds and makes removing them slow. The server itself syncs as usual.
copy_test_database() {
  local templates="${project:?}/.build/postgres" template
  template="$templates/$UID-$(stat -c %Y "$1/postgres")"
  if [ -d "$template" ]; then
    cp -a --sparse=always "$template" "$2/data" &&
      as_postgres "$1/postgres" --single -F -D "$2/data" -c exit_on_error=on postgres >/dev/null \
        <<<"ALTER ROLE amas PASSWORD '$(<"$2/password")'"
  else
    run_initdb "$1" "$2" --no-sync && mkdir -p "$templates" && cp -a "$2/data" "$template.$$" || return
    # Another test may have created the template meanwhile.
    mv -T "$template.$$" "$template" 2>/dev/null || rm -rf "$template.$$"
  fi
}

# Makes the database if it is not there, and starts it. $1: port, $2: password file of the owner.
start_postgres() {
  local port=$1 password_file=$2 programs home
  programs=$(postgres_programs)
  if [ -L "$data/pg" ] && [ ! -e "$data/pg" ]; then
    fail "the PostgreSQL directory $(readlink "$data/pg") is missing; clean up with ./cluster/down --purge"
  fi
  if [ ! -e "$data/pg" ]; then
    step "creating a private PostgreSQL"
    if [ "$(id -u)" -eq 0 ]; then
      home=$(mktemp -d "$postgres_parent/amas-pg.XXXXXXXX")
      chown postgres: "$home"
      chmod 700 "$home"
      ln -s "$home" "$data/pg"
    else
      mkdir -m 700 "$data/pg"
    fi
    home=$(readlink -f "$data/pg")
    install -m 600 "$password_file" "$home/password"
    [ "$(id -u)" -ne 0 ] || chown postgres: "$home/password"
    local create=run_initdb
    [ "${TEST_TEMPORARY_DATABASE:-no}" = no ] || create=copy_test_database
    $create "$programs" "$home" >"$data/pg.log" 2>&1 || { tail -5 "$data/pg.log" >&2; fail "initdb failed; see $data/pg.log"; }
    rm -f "$home/password"
    [ ! -f "$data/subnet" ] || echo "host all all $(host_of 0)/24 scram-sha-256" >>"$home/data/pg_hba.conf"
  fi
  home=$(readlink -f "$data/pg")
  if ! as_postgres "$programs/pg_ctl" -D "$home/data" status >/dev/null 2>&1; then
    # Filling a new 16 MB segment with zeros pays only if the server runs for long.
    local settings="-c max_connections=200"
    [ "${TEST_TEMPORARY_DATABASE:-no}" = no ] || settings+=" -c wal_init_zero=off"
    # No Unix socket: its path would be too long in a deep folder. The server must not hold the script's lock.
    as_postgres "$programs/pg_ctl" -D "$home/data" -l "$home/log" -w -t 60 \
      -o "-p $port -c listen_addresses=$(host_of 254) -c unix_socket_directories='' $settings" start \
      >>"$data/pg.log" 2>&1 9>&- || { tail -5 "$home/log" >&2; fail "PostgreSQL did not start; see $home/log"; }
  fi
  head -1 "$home/data/postmaster.pid" >"$data/pg.pid"
}

# The role that the nodes work as owns nothing: whoever migrates the tables says what it may do. Clusters that were made
# before there was one have no password for it, and go on as the owner.
# $1: port, $2: password file of the owner, $3: its own.
make_service_role() {
  [ -f "$3" ] || return 0
  PGPASSWORD=$(cat "$2") "$(postgres_programs)/psql" -X -q -v ON_ERROR_STOP=1 -h "$(host_of 254)" -p "$1" -U amas \
    -d postgres >>"$data/pg.log" 2>&1 <<SQL || fail "cannot create the PostgreSQL role for the nodes; see $data/pg.log"
DO \$\$ BEGIN
  IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'amas_service') THEN
    CREATE ROLE amas_service LOGIN PASSWORD '$(cat "$3")';
  END IF;
END \$\$;
SQL
}

stop_postgres() {
  [ -e "$data/pg" ] || return 0
  local programs home
  programs=$(postgres_programs)
  home=$(readlink -f "$data/pg")
  as_postgres "$programs/pg_ctl" -D "$home/data" -m fast -w -t 30 stop >/dev/null 2>&1 || true
  rm -f "$data/pg.pid"
}

purge_postgres() {
  [ -e "$data/pg" ] || [ -L "$data/pg" ] || return 0
  local home
  home=$(readlink -f "$data/pg")
  case "$home" in
    "$postgres_parent"/amas-pg.*) rm -rf "$home" ;;
  esac
  rm -rf "$data/pg"
}
