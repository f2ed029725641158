# Speed of the deterministic simulator.

products="amas-sim"
minutes=${minutes:-1}

measure() {
  local report
  report=$("$binaries/amas-sim" run --minutes "$minutes") || { say "$report"; fail "a seed failed"; }
  say "$report"
  sed -nE 's/.* ([0-9]+) seeds per minute, ([0-9]+) simulated hours per hour.*/\1 seeds_per_minute seeds\n\2 hours_per_hour hours/p' \
    <<<"$report" | while read -r value figure unit; do
      print_figure "simulation_${figure}_$(nproc)" "$value" "$unit"
    done
}
