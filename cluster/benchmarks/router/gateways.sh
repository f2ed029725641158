# Gateways to AI providers, to measure beside ours, and the stand-in for the providers that all of them ask; sourced by `bench`.

tensorzero_version=2026.6.0
litellm_version=1.108.22

install_gateways() { install_python gateways "tensorzero==$tensorzero_version" "litellm[proxy]==$litellm_version"; }

# Each model has two providers, which are asked one after the other. All gateways wait a second for an answer to begin.
gateway_models="healthy failing hanging"
provider_url() { printf 'http://127.0.0.1:%s/%s/v1' "$stand_in_port" "$1"; }

# What makes a node of ours ask the stand-in.
our_providers() {
  local model place
  for model in $gateway_models; do
    for place in 1 2; do
      printf -- '- {id: %s-%s, tier: %s, dialect: openai, model: %s, base_url: "%s", ' \
        "$model" $place $place "$model" "$(provider_url "$model-$place")"
      printf 'api_key_env: STAND_IN_KEY, first_byte_timeout_seconds: 1}\n'
    done
  done
}

tensorzero_configuration() {
  local model place
  printf '[gateway]\nobservability.enabled = false\ndisable_pseudonymous_usage_analytics = true\n'
  for model in $gateway_models; do
    printf '[models.%s]\nrouting = ["1", "2"]\n' "$model"
    for place in 1 2; do
      printf '[models.%s.providers.%s]\ntype = "openai"\nmodel_name = "%s"\napi_base = "%s/"\n' \
        "$model" $place "$model" "$(provider_url "$model-$place")"
      printf 'api_key_location = "env::STAND_IN_KEY"\n'
      printf 'timeouts = { non_streaming.total_ms = 1000, streaming.ttft_ms = 1000 }\n'
    done
  done
}

# With its own defaults it asks a provider that fails thrice for every request. So it leaves it alone as soon, and for as long,
# as ours does.
litellm_configuration() {
  local model place
  printf 'model_list:\n'
  for model in $gateway_models; do
    for place in 1 2; do
      printf -- '  - model_name: %s\n    litellm_params: {model: openai/%s, api_base: "%s", api_key: os.environ/STAND_IN_KEY, ' \
        "$model" "$model" "$(provider_url "$model-$place")"
      printf 'order: %s, timeout: 1, stream_timeout: 1}\n' $place
    done
  done
  printf 'router_settings: {num_retries: 0, allowed_fails: 4, cooldown_time: 60}\n'
  printf 'general_settings: {master_key: os.environ/LITELLM_MASTER_KEY}\n'
}

start_stand_in() {
  local own="$1/1"
  stand_in_port=$2
  mkdir -p "$own"
  ln -s "$binaries/provider-sim" "$own/provider-sim"
  start_peer "$own" "$own/provider-sim" --port "$stand_in_port"
  await_peer "$own" curl -sf "http://127.0.0.1:$stand_in_port/control"
  break_provider failing-1 '{"kind":"status","status":500}'
  break_provider hanging-1 '{"kind":"hang"}'
}

break_provider() { curl -sf -X PUT "http://127.0.0.1:$stand_in_port/control/$1" -d "{\"faults\":[$2]}" >/dev/null; }

# Puts its address into `tensorzero`: it chooses a port by itself.
start_tensorzero() {
  local own="$1/2"
  mkdir -p "$own"
  tensorzero_configuration >"$own/tensorzero.toml"
  cat >"$own/gateway.py" <<'PYTHON'
import signal, sys
from tensorzero.tensorzero import _start_http_gateway

gateway = _start_http_gateway(
    config_file=sys.argv[1], clickhouse_url=None, postgres_url=None, valkey_url=None, async_setup=False)
print("listening on", gateway.base_url, flush=True)
signal.pause()
PYTHON
  start_peer "$own" "$python" "$own/gateway.py" "$own/tensorzero.toml"
  await_peer "$own" grep -q '^listening on' "$own/log"
  tensorzero=$(sed -n 's/^listening on //p' "$own/log")
}

# One process for each processor, as it advises. They take their time to start. KEY is what its clients must have.
start_litellm() {
  local own="$1/3" port=$2
  export LITELLM_MASTER_KEY=$3
  mkdir -p "$own"
  litellm_configuration >"$own/litellm.yaml"
  LITELLM_LOCAL_MODEL_COST_MAP=True LITELLM_LOG=ERROR start_peer "$own" "$python" "${python%/*}/litellm" \
    --config "$own/litellm.yaml" --host 127.0.0.1 --port "$port" --telemetry False \
    --num_workers "$(nproc)" --timeout_worker_healthcheck 120
  await_peer "$own" curl -sf -m 5 "http://127.0.0.1:$port/health/liveliness"
  litellm="http://127.0.0.1:$port/v1"
}
