# Virtual environments in .build/python. Needs packages.sh.

uv_version=0.13.15

# Installs uv, which unpacks packages faster than pip and shares their files between environments.
install_uv() {
  local directory="$project/.build/python/uv-$uv_version"
  [ ! -d "$directory" ] || return 0
  python3 -c 'import pip' 2>/dev/null || require_packages python3 python3-pip
  rm -rf "$directory.new"
  PIP_ROOT_USER_ACTION=ignore python3 -m pip install -q --disable-pip-version-check --target "$directory.new" "uv==$uv_version" >&2 ||
    fail "cannot install uv from the Python package index"
  mv "$directory.new" "$directory"
}

run_uv() { "$project/.build/python/uv-$uv_version/bin/uv" --quiet --no-python-downloads "$@"; }

# usage: create_environment DIRECTORY
create_environment() {
  rm -rf "$1"
  # Debian's build is optimized with profiles. One from pyenv, which may come first in PATH, is not.
  PATH="/usr/bin:$PATH" python3 -m venv --without-pip "$1" || fail "cannot create the virtual environment $1"
  # Most installed files are never imported, so none is compiled in advance. This line caches the bytecode of imported
  # files inside the environment, also under `python -B`, which is only meant to keep it out of the source tree.
  echo 'import sys; sys.pycache_prefix = sys.prefix + "/bytecode"; sys.dont_write_bytecode = False' \
    >"$(echo "$1"/lib/python*/site-packages)/bytecode.pth"
  # The default threshold makes the garbage collector scan the frameworks' modules hundreds of times while they load.
  echo 'import gc; gc.set_threshold(20000)' >"$(echo "$1"/lib/python*/site-packages)/gc.pth"
  mkdir "$1/bytecode"
}

# Adds the packages to the environment NAME, and puts its interpreter into `python`. Concurrent calls take turns.
# usage: install_python NAME [--constraint FILE] PACKAGE...
install_python() {
  local environment="$project/.build/python/$1" options=() index
  shift
  [ "$1" != --constraint ] || { options=(--constraint "file://${2// /%20}"); shift 2; }
  python="$environment/bin/python"
  mkdir -p "$project/.build/python"
  {
    flock 7
    install_uv
    [ -d "$environment/bytecode" ] || create_environment "$environment"
    ! run_uv pip install --python "$python" --no-index "${options[@]}" "$@" 2>/dev/null || return 0
    step "installing $*"
    # uv does not read pip's configuration.
    index=${PIP_INDEX_URL:-$(python3 -m pip config get global.index-url 2>/dev/null || true)}
    [ -z "$index" ] || local -x UV_DEFAULT_INDEX=${UV_DEFAULT_INDEX:-$index}
    UV_HTTP_TIMEOUT=${UV_HTTP_TIMEOUT:-${PIP_DEFAULT_TIMEOUT:-30}} run_uv pip install --python "$python" "${options[@]}" "$@" >&2 ||
      fail "cannot install from the Python package index: $*"
  } 7<"$project/.build/python"
}

# Adds packages to the environment that all tests and checks share. usage: add_test_packages PACKAGE...
add_test_packages() { install_python tests --constraint "$project/Tests/Support/python-constraints.txt" "$@"; }

# What the Swift tests and observability/checks need.
install_test_python() {
  add_test_packages openai websockets 'PyJWT[crypto]' 'canaille[front,oidc]' oidc-provider-mock regopy schemathesis PyYAML \
    opentelemetry-proto neo4j arcadedb-embedded
}

# Chromium, and what the dashboard's benchmark and screenshots drive it with.
install_browser() {
  # shellcheck disable=SC2086
  require_packages chromium $font_packages
  add_test_packages playwright
}
