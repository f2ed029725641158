# Checks that node memory stays bounded under a steady load.

products="amas amas-bench"
packages="$server_packages"
accepted_flags="--amas"
minutes=${minutes:-10}

measure() {
  # These are node settings. amas-bench lowers the cluster settings.
  export AMAS_CLUSTER_LOG_ENTRIES=5000 AMAS_CLUSTER_LOG_MEGABYTES=8
  start_cluster
  "$bench" soak --data "$folder/cluster" --minutes "$minutes"
}
