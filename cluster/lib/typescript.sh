# Node, the TypeScript compiler and Biome. Needs common.sh.
# shellcheck shell=bash
: "${project:?}"
# shellcheck source=/dev/null
. "$project/cluster/lib/conda.sh"
: "${conda:?}"

npm_modules="$project/Sources/TypeScript/node_modules"
typescript_remedy="install micromamba, or run npm install in Sources/TypeScript"

can_compile_typescript() { [ -d "$npm_modules/typescript" ] || command -v micromamba >/dev/null; }

# Puts the paths of Node and of the compiler's script into `node` and `tsc`.
install_typescript() {
  can_compile_typescript || fail "the TypeScript compiler is missing; $typescript_remedy"
  if command -v micromamba >/dev/null; then
    install_conda typescript=5.9.3 nodejs=26
    node="$conda/typescript/bin/node" tsc="$conda/typescript/lib/node_modules/typescript/bin/tsc"
  else
    node=$(command -v node) || fail "node is not on PATH"
    tsc="$npm_modules/typescript/bin/tsc"
  fi
}

# Puts the directory that has Node's type declarations into `type_roots`. conda-forge has none. Debian's package is only
# unpacked, because the system may have another build of Node.
install_node_types() {
  type_roots="$npm_modules/@types"
  [ ! -d "$type_roots/node" ] || return 0
  type_roots="$project/.build/node-types"
  mkdir -p "$type_roots"
  {
    flock 7
    [ -d "$type_roots/node" ] || unpack_node_types
  } 7<"$type_roots"
}

unpack_node_types() {
  local download="$type_roots/.download" version
  step "installing Node's type declarations"
  rm -rf "$download"
  mkdir -p "$download/lists/partial"
  # With its own package lists, apt needs no root, and the system's may be stale.
  local apt=(-o "Dir::State::Lists=$download/lists" -o "Dir::Cache=$download" -o APT::Sandbox::User=root)
  apt-get "${apt[@]}" -qq update >&2 || true
  version=$(apt-cache "${apt[@]}" madison nodejs | awk '/dfsg/ && !found++ { print $3 }') || true
  env -C "$download" apt-get "${apt[@]}" -qq download "nodejs=$version" >&2 ||
    fail "cannot download Debian's nodejs package for its type declarations; run npm install in Sources/TypeScript"
  dpkg-deb --extract "$download"/nodejs_*.deb "$download"
  # These declarations are older than TypeScript 5.7, which would otherwise not accept a Buffer as a Uint8Array.
  echo 'interface Buffer { readonly buffer: ArrayBuffer }' >>"$download/usr/share/nodejs/@types/node/index.d.ts"
  # They also conflict with the compiler's libraries, which would fail a check without skipLibCheck.
  find "$download/usr" -type f -name '*.d.ts' -exec sed -i '1i // @ts-nocheck' {} +
  mv "$download/usr/share/nodejs/@types/node" "$type_roots"
  rm -rf "$download"
}

# Puts Biome on PATH, or reports that it is skipped and returns 1.
use_biome() {
  ! command -v biome >/dev/null || return 0
  command -v micromamba >/dev/null || { say "Biome is skipped: neither biome nor micromamba is on PATH"; return 1; }
  install_conda biome=2.4.10
  PATH="$PATH:$conda/biome/bin"
}

# Builds the package, and exports what Tests/Support/harness/typescript.py reads. Without micromamba it is all empty.
prepare_typescript() {
  export npm_config_offline=true npm_config_audit=false npm_config_fund=false npm_config_update_notifier=false
  export TEST_NODE="" TEST_OLDEST_NODE="" TEST_ESBUILD="" TEST_TSC="" TEST_TYPE_ROOTS=""
  command -v micromamba >/dev/null || return 0
  install_typescript
  install_node_types
  install_conda nodejs=20
  install_conda esbuild=0.28
  "$project/cluster/typescript" || exit
  TEST_NODE=$node
  TEST_OLDEST_NODE="$conda/nodejs/bin/node"
  TEST_ESBUILD="$conda/esbuild/bin/esbuild"
  TEST_TSC=$tsc
  TEST_TYPE_ROOTS=$type_roots
}
