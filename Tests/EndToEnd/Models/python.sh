# The Python environment of both suites; sourced after cluster/lib/common.sh.
# shellcheck shell=bash
: "${project:?}"
. "$project/cluster/lib/packages.sh"
. "$project/cluster/lib/python.sh"

export OPENAI_AGENTS_DISABLE_TRACING=1 LANGSMITH_TRACING=false LANGCHAIN_TRACING_V2=false OTEL_SDK_DISABLED=true \
  HF_HUB_DISABLE_TELEMETRY=1 OLLAMA_NO_CLOUD=1

install_sdks() {
  install_python sdks --constraint "$project/cluster/lib/sdk-constraints.txt" openai==3.76.1 openai-agents==0.28.0 \
    anthropic==2.25.0 langchain==1.7.1 langchain-openai==1.8.11 'pydantic-ai-slim[openai]==2.82.0' huggingface_hub pytest
}

# usage: run_pytest FILE [PYTEST_ARGUMENT...]
run_pytest() {
  cd "$project/Tests/EndToEnd/Models" || exit
  # Some of the SDKs install pytest plugins, which only slow the start.
  PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 PYTHONPATH="$project/cluster/lib/dashboard" no_proxy=127.0.0.1 NO_PROXY=127.0.0.1 \
    "$python" -B -m pytest -q -p no:cacheprovider --tb=short "$@"
}
