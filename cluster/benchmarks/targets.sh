# The service level objectives, compared with a cluster under a mixed load.
. "$project/cluster/lib/observe.sh"

products="amas provider-sim"
packages="$server_packages $observe_packages"
accepted_flags="--amas"
seconds=${seconds:-60}

measure() {
  install_test_python
  PYTHONPATH=Tests/Support "$python" -B observability/checks/targets.py "$port" "$seconds" "$amas" "$binaries/provider-sim"
}
