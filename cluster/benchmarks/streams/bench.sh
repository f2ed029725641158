# The time from ctx.emit to a reader, with many streams at once.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas"
requests=${requests:-200}

measure() {
  run_python streams/measure_streams.py "$amas" --port "$port" --streams "$requests" --seconds "$seconds"
}
