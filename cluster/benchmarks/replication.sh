# Commit rate and latency of the Raft library, compared with etcd.
. "$benchmarks/lib/etcd.sh"
. "$benchmarks/lib/members.sh"

products="amas amas-bench"
packages="$server_packages $etcd_packages"

measure() {
  make_certificates
  start_members "$folder/ours" "$port"
  start_etcd "$folder/etcd" "$((port + 100))" "$folder/certs" 100 1000
  compare_with_etcd "$folder/etcd" "$((port + 100))"
  measured "$bench" replication "${target[@]}" "${peer[@]}" --seconds "$seconds" --rounds "$rounds"
}
