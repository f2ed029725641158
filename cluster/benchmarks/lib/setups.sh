# The flags that `workers` and `chat` pass to setups.py.

accepted_flags="--amas --part --no-peers --python-package"
case $part in
  ""|mixed|single|replicated) ;;
  *) usage_error "unknown part $part; the parts are mixed, single and replicated" ;;
esac
# Python would otherwise import this tree's package without a warning.
[ -z "$python_package" ] || [ -f "$python_package/amas/__init__.py" ] ||
  usage_error "$python_package does not contain the package amas; name a release's Sources/Python"

# usage: run_setups SCRIPT ARGUMENT...
run_setups() {
  local flags=(--port "$port" --seconds "$seconds" --rounds "$rounds")
  [ -z "$part" ] || flags+=(--part "$part")
  [ "$peers" = yes ] || flags+=(--no-peers)
  [ -z "$python_package" ] || flags+=(--python-package "$python_package")
  install_python workers --constraint "$benchmarks/workers/constraints.txt" dbos temporalio
  run_python "$1" "$amas" "${flags[@]}" "${@:2}"
}
