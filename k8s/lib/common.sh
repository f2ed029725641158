# Shared by `check` and `rehearse`; sourced, never run.
. "$(dirname "${BASH_SOURCE[0]}")/../../cluster/lib/common.sh"
. "$project/cluster/lib/packages.sh"
. "$project/cluster/lib/python.sh"

require_tools() {
  local major
  major=$(kubectl version --client 2>/dev/null | sed -n 's/^Kustomize Version: v\([0-9]*\).*/\1/p') || true
  [ "${major:-0}" -ge 5 ] ||
    fail "kubectl with kustomize 5 or later is needed (Debian 12's is too old): https://kubernetes.io/docs/tasks/tools/"
  require_packages openssl
  add_test_packages kubernetes-validate PyYAML
  export PYTHONPATH="$project/Tests/Support"
}
