# shellcheck shell=bash
# The functions that the stages of `test` call. Each stage sources this file in a shell of its own.
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
. "$project/cluster/lib/observe.sh"
. "$project/cluster/lib/test-targets.sh"
. "$project/Tests/EndToEnd/suites.sh"

export TEST_TEMPORARY_DATABASE=yes

# The suites run copies of the programs, so that a later build cannot relink one that is in use.
programs="$test_logs/bin"

# SwiftPM takes half a minute to plan a build, so a run plans once. usage: build_programs debug|release PRODUCT...
build_programs() {
  local product
  rm -f ".build/$1/description.json"
  for product in "${@:2}"; do
    swift_build "$1" --product "$product" --enable-build-manifest-caching
    cp --remove-destination --reflink=auto ".build/$1/$product" "$programs"
  done
}

# Builds the targets in AMAS_TEST_TARGETS, or all, with the programs that they depend on.
# `--build-tests` would also build the tools of the dependencies, which takes minutes.
# usage: build_test_targets [SWIFTPM_ARGUMENT...]
build_test_targets() { swift_build debug --product amasPackageTests "$@"; }

# Installs the system packages of all stages in one run of apt.
install_all_packages() {
  # shellcheck disable=SC2086
  require_packages $swift_packages $dashboard_packages $target_packages $observe_packages $font_packages \
    bubblewrap chromium-headless-shell node-typescript shellcheck nginx-light docker-compose iproute2 jq python3-pip
}

# usage: check_manual_and_files AMAS
check_manual_and_files() {
  docs/generate --check --amas "$1"
  cluster/check-config --files --amas "$1"
  k8s/check
}
