# Snapshots and restores of an agent's directory, beside git on the same tree.

products="amas"
packages="$server_packages python3 git"
accepted_flags="--amas --data --scale"

[ -d "$workload" ] || usage_error "directory needs --data DIR: a source tree, such as a checkout of about 5,000 files and 100 MB"

measure() {
  run_python directory/measure_directory.py "$amas" --port "$port" --scale "$scale" --tree "$workload"
}
