# Restart and catch-up time of a Raft member, compared with etcd.
. "$benchmarks/lib/etcd.sh"
. "$benchmarks/lib/members.sh"

products="amas amas-bench"
packages="$server_packages $etcd_packages"

measure() {
  make_certificates
  start_members "$folder/ours" "$port"
  start_etcd "$folder/etcd" "$((port + 100))" "$folder/certs" 100 1000
  compare_with_etcd "$folder/etcd" "$((port + 100))"
  measured "$bench" recovery "${target[@]}" "${peer[@]}" --folder "$folder/ours" --commits "$commits" --rounds "$rounds"
  kill_processes
  start_members "$folder/ours-whole" "$((port + 10))" --keeps-log
  start_etcd "$folder/etcd-whole" "$((port + 140))" "$folder/certs" 100 1000 "--snapshot-count 1000000000"
  compare_with_etcd "$folder/etcd-whole" "$((port + 140))"
  measured "$bench" recovery "${target[@]}" "${peer[@]}" --folder "$folder/ours-whole" --commits "$commits" \
    --rounds "$rounds" --restarts-only --label restart_without_compaction
}
