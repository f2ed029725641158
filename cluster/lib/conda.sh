# Programs from conda-forge, kept with the build products; sourced by the tests that need them.
# shellcheck shell=bash
: "${project:?}"

# A conda environment records its own path, so symbolic links are resolved.
conda=$(realpath -m "$project/.build/conda")

# Installs one package into its own environment, $conda/NAME. usage: install_conda NAME=VERSION[=BUILD]
install_conda() {
  local prefix="$conda/${1%%=*}"
  [ "$(cat "$prefix/packages" 2>/dev/null)" != "$1" ] || return 0
  step "installing $1"
  rm -rf "$prefix"
  micromamba create -q -y -p "$prefix" --override-channels -c conda-forge "$1" >&2 ||
    fail "cannot install $1 from conda-forge"
  printf '%s' "$1" >"$prefix/packages"
}
