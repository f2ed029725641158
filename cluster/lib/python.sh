# Programs from the Python package index, kept with what the build makes; sourced by `test`, `bench` and `observability/check`.

# Puts the interpreter that has exactly these packages into `python`.
# usage: install_python NAME [--constraint FILE] PACKAGE...
install_python() {
  local made="$project/.build/python/$1" pins=/dev/null wanted
  shift
  [ "$1" != --constraint ] || { pins=$2; shift 2; }
  wanted="$* $(cksum <"$pins")"
  python="$made/bin/python"
  [ "$(cat "$made/packages" 2>/dev/null)" != "$wanted" ] || return 0
  python3 -c 'import ensurepip, venv' 2>/dev/null || require_packages python3 python3-venv
  step "installing $*"
  rm -rf "$made" "$made.new"
  mkdir -p "${made%/*}"
  python3 -m venv "$made.new" && "$made.new/bin/python" -m pip install -q --disable-pip-version-check -c "$pins" "$@" >&2 ||
    fail "cannot install from the Python package index: $*"
  printf '%s' "$wanted" >"$made.new/packages"
  mv "$made.new" "$made"
}

# What the tests run beside the cluster, and what observability/checks needs.
install_test_python() {
  local pins="$project/cluster/lib/python-constraints.txt"
  install_python tests --constraint "$pins" openai websockets 'PyJWT[crypto]' 'canaille[front,oidc]' oidc-provider-mock regopy \
    schemathesis PyYAML opentelemetry-proto neo4j arcadedb-embedded
}

# Chromium, and what the dashboard's tests, benchmark and screenshots drive it with.
install_browser() {
  require_packages chromium fonts-inter fonts-dejavu-core
  install_python browser --constraint "$project/cluster/lib/python-constraints.txt" playwright axe-playwright-python pytest \
    oidc-provider-mock
}
