# What makes a node's folder; sourced by `prepare` and `start`.

# A new cluster turns these flags on if its binary has them, and every later node does as the first.
# usage: starts_with_flag NUMBER FLAG
starts_with_flag() {
  if [ "$1" != 1 ]; then
    grep -qs "$2: true" "$data/nodes/node1/amas.yaml"
  else
    [[ $("$data/amas" --version) =~ machine\ version\ ([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge 12 ]
  fi
}

# Certificate, configuration and data folder of the node with this number. PostgreSQL is named as its owner reaches it.
# Further lines go into the cluster section, flags to init.
make_node() {
  local number=$1 cluster_id=$2 port=$3 postgres=$4 lines=$5 flags=${6-} folder="$data/nodes/node$1" owner="" host
  host=$(host_of "$number")
  if [ -f "$data/pg.service.password" ]; then
    owner=$postgres
    postgres="postgresql://amas_service:$(cat "$data/pg.service.password")@${owner#*@}"
  fi
  mkdir -p "$folder"
  "$data/amas" certs node --force --directory "$data/certs" --id "$number" --name localhost --name "$host" >/dev/null
  printf 'name=node%s\nhttp=%s\n' "$number" "http://$host:$((port + number))" >"$folder/node.env"
  cat >"$folder/amas.yaml" <<YAML
cluster:
  id: $cluster_id
  node: $number
  data_folder: "$folder/data"
  listen: "$host:$((port + 20 + number))"
  certificate: "$data/certs/node-$number.crt"
  private_key: "$data/certs/node-$number.key"
  authorities: "$data/certs/ca.crt"
$lines
http:
  listen: "$host:$((port + number))"
  api_key_file: "$data/api-key"
  # Twice what HAProxy needs to see that a node is not ready: two checks, 250 ms apart.
  balancer_milliseconds: 1000
postgres:
  url: "$postgres"
  owner_url: "$owner"
workspace:
  roots: ["$project"]
YAML
  ! starts_with_flag "$number" send_source || printf 'agents:\n  send_source: true\n' >>"$folder/amas.yaml"
  ! starts_with_flag "$number" record_prompts || printf 'journal:\n  record_prompts: true\n' >>"$folder/amas.yaml"
  [ "$number" = 1 ] || grep -s '^providers: \[' "$data/nodes/node1/amas.yaml" >>"$folder/amas.yaml" || true
  # shellcheck disable=SC2086
  "$data/amas" init --config "$folder/amas.yaml" $flags >/dev/null
}
