# Throughput of the detection and redaction of personal data.

products="amas-bench"
seconds=${seconds:-1}

measure() {
  cat Sources/Server/*API/*/*.swift >"$folder/code"
  "$bench" pii --prose docs/design/state.md --code "$folder/code" --seconds "$seconds" --rounds "$rounds" || fail "the measurement failed"
}
