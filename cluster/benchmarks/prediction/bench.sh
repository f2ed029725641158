# Accuracy and overhead of the learned models, compared with Vowpal Wabbit.

products="amas-bench"
accepted_flags="--amas --data --seed --no-cluster"
seconds=${seconds:-1}
if [ "$with_cluster" = yes ]; then
  products+=" amas"
  packages=$server_packages
fi
[ -z "$workload" ] || [ -f "$workload" ] || usage_error "--data: $workload is not a file"

measure() {
  install_python prediction vowpalwabbit==9.11.9
  [ -n "$workload" ] || workload=$(run_python prediction/generate.py "$folder" "$seed")
  run_python prediction/replay.py "$bench" "$workload" "$seed"
  "$bench" prediction-overhead --seconds "$seconds" --rounds "$rounds"
  [ "$with_cluster" = yes ] || return 0
  mkdir "$folder/workspace"
  export AMAS_WORKSPACE_ROOTS="$folder/workspace"
  start_cluster
  use_data "$folder/cluster"
  load_cluster
  run_python prediction/durations.py Sources "$folder/workspace" "$seed"
}
