#!/usr/bin/env bash
# A worker with curl and jq that counts the words in the parameter `text`; see docs/worker-protocol.md.
#   amas agents create --name word_count --queue shell
#   AMAS_URL=... AMAS_TOKEN=... ./worker.sh
set -uo pipefail

# Reads the body from standard input. The key and the lease stay off the command line, which other users can read.
# usage: call NAME TIMEOUT [CURL_ARGUMENT...]
call() {
  curl --silent --show-error --fail --max-time "$2" --retry 5 --retry-delay 1 --retry-connrefused "${@:3}" \
    --header @<(printf 'Authorization: Bearer %s\n' "$AMAS_TOKEN") --header 'Content-Type: application/json' \
    --data-binary @- "$AMAS_URL/api/v1/work/$1"
}

# Stops when the lease has ended or this script has died.
send_heartbeats() {
  while sleep 0.5 && kill -0 $$ 2>/dev/null; do
    jq '{leases: [{lease}]}' <<<"$job" | call heartbeat 2 2>/dev/null || return
  done
}

run_step() {
  local words
  words=$(jq '.checkpoints.words // empty' <<<"$job")
  if [ -z "$words" ]; then
    words=$(jq -r '.parameters.text // ""' <<<"$job" | wc -w)
    words=$(jq --argjson value "$words" '{lease, name: "words", $value}' <<<"$job" | call checkpoint 4 | jq .value) || return
  fi
  jq --argjson words "$words" '{lease, result: {$words}}' <<<"$job" | call complete 4
}

while true; do
  claim=$(jq -n --arg worker "$HOSTNAME-$$" '{queues: ["shell"], $worker, version: "1"}' |
    call claim 6 --header 'Prefer: wait=2') || sleep 1
  job=$(jq -c '.jobs[0]' <<<"$claim")
  [ -n "$job" ] || continue
  send_heartbeats &
  run_step
  kill $! 2>/dev/null
done
