# Latency and throughput of provider calls, compared with TensorZero and LiteLLM.
. "$benchmarks/lib/peers.sh"
. "$benchmarks/lib/without-peers.sh"
. "$benchmarks/router/gateways.sh"

products="amas provider-sim"
packages="$server_packages wrk"
accepted_flags="--amas --no-peers"
seconds=${seconds:-5}
requests=${requests:-200000}
[ "$peers" = no ] || products+=" amas-bench"

# usage: router_without_peers NODE_URL KEY
router_without_peers() {
  local url="$1/v1/chat/completions" messages='"messages":[{"role":"user","content":"Which member may fail?"}]'
  measure_requests router requests/s "$url" "$2" "{\"model\":\"healthy\",$messages}" '"choices"'
  measure_requests router_stream requests/s "$url" "$2" "{\"model\":\"healthy\",$messages,\"stream\":true}" '[DONE]'
  measure_requests router_failing requests/s "$url" "$2" "{\"model\":\"failing\",$messages}" '"choices"'
  measure_requests router_hanging requests/s "$url" "$2" "{\"model\":\"hanging\",$messages}" '"choices"'
}

measure() {
  [ "$peers" = no ] || install_gateways
  export STAND_IN_KEY=sk-stand-in AMAS_PROVIDERS
  start_stand_in "$folder/gateways" "$((port + 100))"
  AMAS_PROVIDERS=$(our_providers)
  start_cluster --nodes 1
  local key
  key=$(cat "$folder/cluster/api-key")
  [ "$peers" = yes ] || { router_without_peers "http://127.0.0.1:$((port + 1))" "$key"; return; }
  start_tensorzero "$folder/gateways"
  step "starting LiteLLM"
  start_litellm "$folder/gateways" "$((port + 101))" "$key"
  measured "$bench" router --stand-in "$(provider_url healthy-2)" --ours "http://127.0.0.1:$((port + 1))/v1" \
    --tensorzero "$tensorzero" --tensorzero-name "TensorZero $tensorzero_version" \
    --litellm "$litellm" --litellm-name "LiteLLM $litellm_version" \
    --key "$key" --folder "$folder" --seconds "$seconds" --rounds "$rounds" --requests "$requests"
}
