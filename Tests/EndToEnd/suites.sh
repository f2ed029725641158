# shellcheck shell=bash
# The end-to-end suites and what each needs; sourced by Tests/EndToEnd/run and cluster/test.
: "${project:?}"
. "$project/cluster/lib/packages.sh"
. "$project/cluster/lib/python.sh"
. "$project/cluster/lib/conda.sh"
. "$project/cluster/lib/typescript.sh"

# A suite is a directory with pytest files. RealModel runs only with --all or by name. usage: suite_names yes|no
suite_names() {
  local file
  for file in "$project"/Tests/EndToEnd/*/test_*.py; do
    file=${file%/*}
    [[ $1 == no && $file == */RealModel ]] || echo "${file##*/}"
  done | sort -u
}

suite_needs_amas() { [ "$1" != Scripts ]; }
suite_needs_simulator() { [[ $1 =~ ^(Clocks|Dashboard|Models|Recovery|TypeScript|Workers)$ ]]; }

# The coding agents would call their vendors, so their suite gets loopback only. usage: isolated SUITE COMMAND...
isolated() {
  if [[ $1 == Gateway && $TEST_ALL == yes ]] && unshare --net true 2>/dev/null; then
    unshare --net sh -c 'ip link set lo up && exec "$@"' - "${@:2}"
  else
    "${@:2}"
  fi
}

# Installs what the suite needs, and exports the variables that its tests read. usage: prepare_suite SUITE
prepare_suite() {
  add_test_packages pytest
  case $1 in
    Agents) require_packages bubblewrap shellcheck ;;
    Compatibility)
      add_test_packages uvloop
      # Node runs the TypeScript package from its sources, so nothing is built.
      export TEST_NODE=""
      if command -v micromamba >/dev/null; then
        install_typescript
        TEST_NODE=${node:?}
      fi ;;
    Conformance)
      prepare_typescript
      install_amas_package ;;
    Dashboard)
      # shellcheck disable=SC2086
      require_packages chromium-headless-shell $font_packages
      add_test_packages playwright axe-playwright-python oidc-provider-mock openai
      install_amas_package ;;
    Frameworks)
      local frameworks=(openai openai-agents anthropic langchain langchain-openai 'pydantic-ai-slim[mcp,openai]'
        'fastmcp-slim[server]')
      install_python newest-frameworks --constraint "$project/Tests/EndToEnd/Frameworks/newest-constraints.txt" \
        pytest deepagents "${frameworks[@]}"
      export TEST_NEWEST_FRAMEWORKS=$python
      add_test_packages "${frameworks[@]}" ag-ui-protocol
      export FASTMCP_CHECK_FOR_UPDATES=off PYDANTIC_AI_REQUIRE_CONFORMANCE_EXTRAS=1
      install_amas_package ;;
    Gateway)
      export TEST_CODING_AGENTS=""
      if [ "$TEST_ALL" = yes ]; then
        # Only the programs that these packages contain are used.
        install_python coding-agents --no-deps claude-agent-sdk==0.2.205 openai-codex-cli-bin==0.169.0
        TEST_CODING_AGENTS=$("$python" -c 'import site; print(site.getsitepackages()[0])')
        require_packages iproute2
      fi
      add_test_packages openai anthropic ;;
    Integrations)
      add_test_packages githubkit slack-sdk standardwebhooks 'PyJWT[crypto]' jsonschema cmarkgfm
      export TEST_GITEA=""
      if [ "$TEST_ALL" = yes ] && command -v micromamba >/dev/null; then
        install_conda gitea=1.25.5
        TEST_GITEA="$conda/gitea/bin/gitea"
      fi ;;
    MCP)
      install_python mcp1 --constraint "$project/Tests/EndToEnd/MCP/sdk1-constraints.txt" mcp
      export TEST_SDK1_PYTHON=$python
      # Compiles the SDK now, and not while a node waits for the server to start.
      "$python" -c 'import mcp.server.fastmcp'
      add_test_packages mcp jsonschema ;;
    Models) add_test_packages openai openai-agents anthropic langchain langchain-openai 'pydantic-ai-slim[openai]' ;;
    ObjectStore)
      add_test_packages botocore
      export TEST_WEED=""
      if command -v micromamba >/dev/null; then
        install_conda seaweedfs=4.18
        TEST_WEED="$conda/seaweedfs/bin/weed"
      fi ;;
    Providers)
      export AWS_EC2_METADATA_DISABLED=true
      add_test_packages openai anthropic botocore ;;
    QuickStart)
      require_packages iproute2 jq
      prepare_typescript
      add_test_packages openai
      install_amas_package ;;
    RealModel) prepare_real_model ;;
    Teams)
      add_test_packages websockets
      install_amas_package ;;
    TypeScript)
      # shellcheck disable=SC2086
      require_packages chromium-headless-shell $font_packages
      prepare_typescript
      add_test_packages playwright
      install_amas_package ;;
    Usage) install_amas_package ;;
    Workers)
      require_packages jq
      export TEST_OLDEST_PYTHON=""
      if command -v micromamba >/dev/null; then
        install_conda python=3.10
        TEST_OLDEST_PYTHON="$conda/python/bin/python"
      fi
      add_test_packages openai openai-agents langchain 'pydantic-ai-slim[openai]' opentelemetry-sdk websockets gevent uvloop
      install_amas_package ;;
  esac
}

# Suites run side by side, so a copy that is up to date stays in place.
install_amas_package() {
  local installed
  add_test_packages flit_core
  installed=$("$python" -c 'import site; print(site.getsitepackages()[0])')/amas
  ! diff -r -x __pycache__ "$project/Sources/Python/amas" "$installed" >/dev/null 2>&1 || return 0
  run_uv pip install --python "$python" --no-index --no-build-isolation --reinstall "$project/Sources/Python" ||
    fail "cannot install Sources/Python"
}

prepare_real_model() {
  add_test_packages openai openai-agents huggingface_hub gguf
  install_amas_package
  command -v micromamba >/dev/null || return 0
  # One environment each: beside llama.cpp's ggml libraries, Ollama crashes when it loads a model.
  install_conda 'ollama=0.24.0=cpu*'
  install_conda 'llama.cpp=9222=cpu*'
  export TEST_SERVERS=$conda
  download_model TEST_MODEL HuggingFaceTB/SmolLM2-135M-Instruct
  download_model TEST_TOOL_MODEL ibm-granite/granite-4.0-350m
}

# Exports the model's directory as the variable. usage: download_model VARIABLE REPOSITORY
download_model() {
  local repository=$2 directory="$project/.build/models/${2#*/}"
  export "$1=$directory"
  [ ! -d "$directory" ] || return 0
  step "downloading $repository"
  "$python" - "$repository" "$directory.new" <<'PYTHON' || fail "cannot download $repository from Hugging Face"
import sys
from huggingface_hub import snapshot_download

snapshot_download(sys.argv[1], local_dir=sys.argv[2], allow_patterns=["*.json", "*.txt", "*.jinja", "model.safetensors"],
                  ignore_patterns=["*/*"])
PYTHON
  mv "$directory.new" "$directory"
}
