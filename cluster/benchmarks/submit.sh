# Tasks accepted per second, compared with etcd's puts.
. "$benchmarks/lib/etcd.sh"

products="amas amas-bench"
packages="$server_packages $etcd_packages wrk"
accepted_flags="--amas"
seconds=${seconds:-5}

measure() {
  make_certificates
  start_etcd "$folder/etcd" "$((port + 100))" "$folder/certs" 100 1000
  start_cluster
  compare_with_etcd "$folder/etcd" "$((port + 100))"
  measured "$bench" submit --data "$folder/cluster" "${peer[@]}" --folder "$folder" --seconds "$seconds" --rounds "$rounds"
}
