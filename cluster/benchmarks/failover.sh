# Time until clients get responses again after the leader fails, compared with etcd.
. "$benchmarks/lib/etcd.sh"

products="amas amas-bench"
packages="$server_packages $etcd_packages iproute2 nftables"
accepted_flags="--amas"

# Partitions are packet filter rules, so the benchmark restarts in its own network namespace.
prepare() {
  if [ -n "${AMAS_BENCH_NETWORK:-}" ]; then
    ip link set lo up
  elif unshare --net true 2>/dev/null; then
    AMAS_BENCH_NETWORK=own exec unshare --net "$0" "${arguments[@]}" --binaries "$binaries"
  else
    say "skipping partitions: creating a network namespace requires root"
    partitions=0
  fi
}

measure() {
  make_certificates
  start_etcd "$folder/etcd" "$((port + 100))" "$folder/certs" 100 1000
  # The heartbeat interval and election timeout of `RaftSettings`.
  start_etcd "$folder/equal" "$((port + 150))" "$folder/certs" 50 500
  start_cluster
  compare_with_etcd "$folder/etcd" "$((port + 100))"
  measured "$bench" failover --data "$folder/cluster" --start "$project/cluster/start" --kills "$kills" --pauses "$pauses" \
    --partitions "$partitions" "${peer[@]}" --equal "$folder/equal" --equal-port "$((port + 150))"
}
