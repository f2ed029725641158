# Measures how long a release build takes.

packages="$swift_packages git"
accepted_flags="--keep"

# Builds amas in a tree and prints the wall-clock and CPU minutes.
timed_build() (
  TIMEFORMAT='%R %U %S' LC_NUMERIC=C
  cd "$1" || exit
  { time swift_build release --product amas >"$folder/build.log" 2>&1; } 2>"$folder/build.time" ||
    fail "the build failed: $(tail -n 20 "$folder/build.log")"
  LC_ALL=C awk '{ print $1 / 60, ($2 + $3) / 60 }' "$folder/build.time"
)

# usage: build_figure NAME MINUTES UNIT TARGET
build_figure() {
  print_figure "$1" "$2" "$3"
  LC_ALL=C awk '{ printf "%s: %.1f %s; target %d, %s\n", $1, $2, $3, $4, $2 <= $4 ? "met" : "MISSED" }' <<<"$*" >&2
}

measure() {
  local clone=${keep:-$folder/clone} agent minutes
  require_swift
  [ ! -e "$clone" ] || fail "$clone already exists; a cold build needs a new directory"
  git -c advice.detachedHead=false clone --quiet "$project" "$clone" || fail "cannot clone $project"
  agent=$(find "$clone/Sources" -name CodeAnalysisAgent.swift)
  grep -qsF 'name: "Code analysis"' "$agent" ||
    fail "expected one CodeAnalysisAgent.swift under Sources, containing: name: \"Code analysis\""
  step "fetching the dependencies of commit $(git -C "$clone" rev-parse --short HEAD)"
  (cd "$clone" && swift package resolve) >"$folder/build.log" 2>&1 ||
    fail "fetching the dependencies failed: $(tail -n 20 "$folder/build.log")"

  step "cold release build"
  minutes=$(timed_build "$clone")
  build_figure build_cold "${minutes% *}" min 10
  build_figure build_cold_cpu "${minutes#* }" CPU-min 18

  step "rebuild after an edit to ${agent#"$clone"/}"
  # Unlike a changed comment or timestamp, a changed literal alters the object code and forces a new link.
  sed -i 's/name: "Code analysis"/name: "Code analysis, edited"/' "$agent"
  minutes=$(timed_build "$clone")
  build_figure build_agent_edit "${minutes% *}" min 2
}
