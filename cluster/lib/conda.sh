# Programs from conda-forge, kept with the build products; sourced by the tests that need them.
# shellcheck shell=bash
: "${project:?}"

# A conda environment records its own path, so symbolic links are resolved.
conda=$(realpath -m "$project/.build/conda")

# Installs one package into its own environment, $conda/NAME. Concurrent calls take turns.
# usage: install_conda NAME=VERSION[=BUILD] [DEPENDENCY=VERSION...]
install_conda() {
  local prefix="$conda/${1%%=*}"
  mkdir -p "$conda"
  {
    flock 7
    [ "$(cat "$prefix/packages" 2>/dev/null)" != "$*" ] || return 0
    step "installing $*"
    rm -rf "$prefix"
    micromamba create -q -y -p "$prefix" --override-channels -c conda-forge "$@" >&2 ||
      fail "cannot install $* from conda-forge"
    printf '%s' "$*" >"$prefix/packages"
  } 7>>"$prefix.lock"
}
