# Prometheus and Alertmanager beside a cluster, with the files of observability/; sourced.

observe_packages="prometheus prometheus-alertmanager"

# Above the cluster's first port: Prometheus 90, a drill's metrics 91, Alertmanager 93, the webhook that it calls 94.
observe_address() { printf '127.0.0.1:%s' $((${AMAS_URL##*:} + $1)); }

start_observers() {
  local folder="$data/observe" shipped="$project/observability" name
  mkdir -p "$folder/targets"
  cp "$shipped"/prometheus/{recording,alerts,backup-alerts}.yml "$folder"
  sed "s/_interval: 10s/_interval: ${SCRAPE_INTERVAL:-10s}/" "$shipped/prometheus/prometheus.yml" >"$folder/prometheus.yml"
  sed "s/127.0.0.1:5001/$(observe_address 94)/" "$shipped/alertmanager.yml" >"$folder/alertmanager.yml"
  ln -sfn ../api-key "$folder/amas-key"
  for name in $(node_names); do
    printf -- '- {targets: ["%s"], labels: {instance: %s}}\n' "$(sed -n 's|^http=http://||p' "$data/nodes/$name/node.env")" "$name"
  done >"$folder/targets/amas.yml"
  printf -- '- targets: ["%s"]\n' "$(observe_address 91)" >"$folder/targets/drill.yml"
  printf -- '- targets: ["%s"]\n' "$(observe_address 93)" >"$folder/targets/alertmanager.yml"
  start_observer alertmanager 93 prometheus-alertmanager --storage.path "$folder/alertmanager" --cluster.listen-address=
  start_observer prometheus 90 prometheus --storage.tsdb.path "$folder/prometheus" --storage.tsdb.retention.time 31d \
    --enable-feature exemplar-storage
  say "✓ Prometheus at http://$(observe_address 90), Alertmanager at http://$(observe_address 93)"
}

# usage: start_observer NAME PORT_OFFSET COMMAND...
start_observer() {
  local name=$1 files="$data/observe/$1" address end=$((SECONDS + 60))
  address=$(observe_address "$2")
  shift 2
  ! alive "$files.pid" || return 0
  port_free "${address#*:}" || fail "port ${address#*:} is in use, and $name needs it"
  setsid "$@" --config.file "$files.yml" --web.listen-address "$address" >>"$files.log" 2>&1 </dev/null 9>&- &
  printf '%s' "$!" >"$files.pid"
  until curl -sf -m 2 -o /dev/null "http://$address/-/ready"; do
    ! is_over "$!" && [ "$SECONDS" -lt "$end" ] || fail "$name did not start; see $files.log"
    sleep 0.1
  done
}
