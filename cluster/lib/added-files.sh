# shellcheck shell=bash
# Finds the files that were added after a commit; sourced by `lint`.

# Prints the changes of each later commit, oldest first, and then the uncommitted ones (--name-status -z).
# Renames are detected per commit, so later edits do not hide a move. -l0 lifts git's limit on rename candidates.
changes_since() (
  format=(--name-status -z --find-renames -l0)
  git log --reverse --topo-order --format= "${format[@]}" "$1..HEAD"
  # A temporary index makes untracked files visible to `git diff` and leaves the real index unchanged.
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  cp "$(git rev-parse --git-path index)" "$scratch/index"
  export GIT_INDEX_FILE="$scratch/index"
  git add --all --intent-to-add
  git diff "${format[@]}" HEAD
)

# Prints the NUL-terminated paths of the files added after COMMIT, committed or not. A moved file keeps its age.
# usage: added_files COMMIT
added_files() {
  local status path destination
  local -A added=()
  changes_since "$1" | {
    while IFS= read -r -d '' status && IFS= read -r -d '' path; do
      case $status in
        A) added[$path]=yes ;;
        D) added[$path]="" ;;
        R*)
          IFS= read -r -d '' destination
          added[$destination]=${added[$path]:-}
          added[$path]=""
          ;;
      esac
    done
    for path in "${!added[@]}"; do
      if [ -n "${added[$path]}" ] && [ -f "$path" ] && [ ! -L "$path" ]; then printf '%s\0' "$path"; fi
    done
  } | sort -z
}
