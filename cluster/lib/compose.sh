# What the scripts of cluster/compose share with each other and with `check-config`; sourced, never run.

site_certificate_days=365

enter_compose() {
  cd "$project/cluster/compose" || exit
  compose_command=(docker compose)
  docker compose version >/dev/null 2>&1 || compose_command=(docker-compose)
  command -v "${compose_command[0]}" >/dev/null || fail "Docker Compose is not installed"
}

compose() { "${compose_command[@]}" "$@"; }
amas() { compose run --rm -T --user "$(id -u):$(id -g)" setup "$@"; }
as_operator() { amas "$@" --token-file /secrets/api-key; }
# By TCP, which the image opens only once it has made the roles.
as_owner() { compose exec -T postgres "$@" --host 127.0.0.1 --username amas --dbname amas; }

# Compose mounts a file with its owner and mode, and each container has another user: so the files are for all to read, and
# the folder keeps the other users of this machine out. usage: make_secrets FOLDER_AS_AMAS_SEES_IT AMAS_COMMAND...
make_secrets() {
  local certificates="$1/certs" name id
  shift
  install -d -m 700 secrets
  for name in admin-password grafana-password pg-owner pg-service pg-monitor redis-password; do
    printf '%s' "$(openssl rand -hex 24)" >"secrets/$name"
  done
  printf 'amas_%s' "$(openssl rand -hex 32)" >secrets/api-key
  [ -s secrets/keyring ] || openssl rand -hex 32 >secrets/keyring
  printf 'neo4j/%s' "$(openssl rand -hex 24)" >secrets/neo4j-auth
  printf 'requirepass %s\n' "$(<secrets/redis-password)" >secrets/redis.conf
  printf '{"redis://redis:6379": "%s"}\n' "$(<secrets/redis-password)" >secrets/redis.json
  printf '[%s]\nhost=postgres\ndbname=amas\nuser=%s\npassword=%s\n' \
    amas amas_service "$(<secrets/pg-service)" amas-owner amas "$(<secrets/pg-owner)" >secrets/pg-services
  if [ ! -s secrets/site.pem ]; then
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days "$site_certificate_days" -subj /CN=localhost \
      -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout secrets/site.pem -out secrets/site.crt 2>/dev/null ||
      fail "openssl failed to create a certificate for localhost"
    cat secrets/site.crt >>secrets/site.pem
  fi
  "$@" certs authority --force --cluster amas-compose --directory "$certificates" >/dev/null
  for id in 1 2 3; do
    "$@" certs node --force --directory "$certificates" --id $id --name "node$id" --name "172.29.71.1$id" >/dev/null
    install -d -m 755 "secrets/node$id"
    install -m 644 secrets/{api-key,keyring,admin-password,pg-services,certs/ca.crt} "secrets/node$id"
    for name in crt key; do install -m 644 "secrets/certs/node-$id.$name" "secrets/node$id/node.$name"; done
  done
  find secrets -maxdepth 1 -type f -exec chmod 644 {} +
  # Last, as the sign that all are made. Only a cluster that runs can fill it.
  install -m 644 /dev/null secrets/prometheus-key
}

# Gives the nodes the credentials of Redis and Neo4j, and writes the settings of those whose profile is active to .env,
# where later `docker compose` commands find them too. Adds the active ones to `stores`.
connect_stores() {
  local profiles id settings=""
  touch .env
  profiles=${COMPOSE_PROFILES-$(sed -n 's/^COMPOSE_PROFILES=//p' .env | tr -d "\"' ")}
  for id in 1 2 3; do
    printf 'redis://:%s@redis:6379' "$(<secrets/redis-password)" >"secrets/node$id/redis-url"
    printf '%s' "$(cut -d/ -f2- secrets/neo4j-auth)" >"secrets/node$id/neo4j-password"
    chmod 644 "secrets/node$id"/{redis-url,neo4j-password}
  done
  stores=()
  if [[ ,$profiles, == *,redis,* ]]; then
    stores+=(redis)
    settings+=$'AMAS_REDIS_URL_FILE=/run/secrets/redis-url\n'
  fi
  if [[ ,$profiles, == *,neo4j,* ]]; then
    stores+=(neo4j)
    settings+=$'AMAS_NEO4J_URL=bolt://neo4j:7687\nAMAS_NEO4J_USER=neo4j\nAMAS_NEO4J_PASSWORD_FILE=/run/secrets/neo4j-password\n'
  fi
  sed -i -E -e '/^AMAS_(REDIS_URL_FILE|NEO4J_(URL|USER|PASSWORD_FILE))=/d' -e '$a'\\ .env
  printf '%s' "$settings" >>.env
}
