# Starts and stops the processes of a benchmark. Their files are in the temporary directory $folder.

# Kills the process group of each $folder/NAME/NUMBER/pid.
kill_processes() {
  local file pid
  for file in "$folder"/*/[0-9]/pid; do
    [ -f "$file" ] || continue
    pid=$(cat "$file")
    # Process IDs are reused, so the command line must name the directory.
    ! tr '\0' '\n' 2>/dev/null <"/proc/$pid/cmdline" | grep -qF -- "$folder/" || kill -KILL -- "-$pid" 2>/dev/null || true
    rm -f "$file"
  done
}

clean_up() {
  kill_processes
  [ ! -d "$folder/cluster" ] || "$project/cluster/down" --purge --data "$folder/cluster" >/dev/null 2>&1 || true
  rm -rf "$folder"
}

# usage: start_cluster [FLAG_OF_UP...]
start_cluster() { "$project/cluster/up" --amas "$amas" --no-demo --data "$folder/cluster" --port "$port" "$@"; }

make_certificates() {
  local id
  "$amas" certs authority --cluster bench --directory "$folder/certs" >/dev/null
  for id in 1 2 3 4; do
    "$amas" certs node --directory "$folder/certs" --id $id --name localhost --name 127.0.0.1 >/dev/null
  done
}

# Runs a command, and shows the end of each process's log if it fails.
measured() { "$@" || { tail -n 3 "$folder"/*/[0-9]/log >&2 || true; fail "the measurement failed"; }; }

# Uses the interpreter of the last install_python, if any. usage: run_python SCRIPT ARGUMENT...
run_python() {
  PYTHONPATH="$benchmarks/lib:$project/Tests/Support:$project/Sources/Python" "${python:-python3}" -B "$benchmarks/$1" "${@:2}" ||
    fail "the measurement failed"
}
