# The turns of a long conversation, and what idle conversations and photos cost.

products="amas"
packages="$server_packages python3"
accepted_flags="--amas --part --scale"
requests=${requests:-1000000}

case $part in ""|turns|photos) ;; *) usage_error "unknown part $part; the parts are turns and photos" ;; esac

measure() {
  if [ "$part" != photos ]; then
    run_python conversations/measure_conversations.py "$amas" --port "$port" --conversations "$requests"
  fi
  if [ "$part" != turns ]; then
    run_python conversations/measure_photos.py "$amas" --port "$port" --scale "$scale"
  fi
}
