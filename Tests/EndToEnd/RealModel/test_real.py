"""One node with a real model behind Ollama and llama.cpp. The model is tiny: assert shapes, never content."""

import json
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

import openai
import pytest
from harness import free_port_range, request, running_server

PROVIDERS = ["ollama", "llama-cpp"]
CONTEXT_TOKENS = 2048
# Only turns a hang into a failure: a busy machine generates about one token per second.
TIMEOUT_SECONDS = 600
GREETING = [{"role": "user", "content": "Say hello."}]
BANNER = re.compile(r"AMAS is ready at (\S+)\n.*?API key +([^\n]+)\n", re.DOTALL)
SOURCE = """\
import subprocess


def run(command):
    subprocess.call(command, shell=True)
    return eval(command)
"""

pytestmark = [
    pytest.mark.skipif("TEST_SERVERS" not in os.environ, reason="installing Ollama and llama.cpp requires micromamba"),
    pytest.mark.parametrize("provider", PROVIDERS),
]


def output_of(command, environment, exit_codes=(0,), **options):
    result = subprocess.run(
        command, env=environment, capture_output=True, text=True, timeout=3 * TIMEOUT_SECONDS, **options
    )
    assert result.returncode in exit_codes, (
        f"{command} exited with {result.returncode}:\n{result.stdout}{result.stderr}"
    )
    return result


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    return tmp_path_factory.mktemp("real")


@pytest.fixture(scope="module")
def environment(directory):
    """Keeps the programs away from the user's home directory, logins and provider keys."""
    inherited = ["PATH", "LD_LIBRARY_PATH", "OLLAMA_NO_CLOUD", "OTEL_SDK_DISABLED", "HF_HUB_DISABLE_TELEMETRY"]
    (directory / "home").mkdir()
    return {"HOME": str(directory / "home"), **{name: os.environ[name] for name in inherited if name in os.environ}}


@pytest.fixture(scope="module")
def workspace(directory):
    path = directory / "workspace"
    path.mkdir()
    (path / "tool.py").write_text(SOURCE)
    return path


@pytest.fixture(scope="module")
def providers(directory, environment):
    """Starts both model servers and yields their entries for the configuration."""
    programs, port = Path(os.environ["TEST_SERVERS"]), free_port_range()
    ollama, ollama_url, llama_url = (
        programs / "ollama/bin/ollama",
        f"http://127.0.0.1:{port}",
        f"http://127.0.0.1:{port + 1}",
    )
    environment = {**environment, "OLLAMA_HOST": ollama_url, "OLLAMA_MODELS": str(directory / "models")}
    modelfile = directory / "Modelfile"
    # One thread each: several spin on each other when the machine is busy.
    modelfile.write_text(f"FROM {Path(os.environ['TEST_MODEL']).resolve()}\nPARAMETER num_thread 1\n")
    with running_server(
        [ollama, "serve"],
        lambda: request("GET", f"{ollama_url}/api/version"),
        directory / "ollama.log",
        env=environment,
    ):
        # Ollama converts the model to GGUF, which llama.cpp reads too.
        output_of([ollama, "create", "smol", "-f", modelfile], environment)
        # Loads the model. If Ollama cannot, this fails at once; the router would retry until the timeout.
        request("POST", f"{ollama_url}/api/generate", {"model": "smol", "options": {"num_ctx": CONTEXT_TOKENS}})
        shown = output_of([ollama, "show", "smol", "--modelfile"], environment).stdout
        gguf = re.search(r"^FROM (.+)", shown, re.MULTILINE)[1]
        command = [programs / "llama.cpp/bin/llama-server", "--model", gguf, "--alias", "smol"]
        command += ["--ctx-size", str(CONTEXT_TOKENS)]
        command += f"--host 127.0.0.1 --port {port + 1} --offline --no-ui".split()
        command += ["--parallel", "1", "--threads", "1", "--poll", "0", "--cache-ram", "0", "--flash-attn", "off"]
        with running_server(
            command, lambda: request("GET", f"{llama_url}/health"), directory / "llama.log", env=environment
        ):
            common = {"model": "smol", "context_tokens": CONTEXT_TOKENS, "max_output_tokens": 300}
            common |= {f"{name}_timeout_seconds": TIMEOUT_SECONDS for name in ["first_byte", "idle", "total"]}
            yield [
                {"id": "ollama", "base_url": ollama_url, **common},
                {"id": "llama-cpp", "tier": 6, "dialect": "openai", "base_url": f"{llama_url}/v1", **common},
            ]
    # pytest keeps its last temporary directories, which should hold the logs only.
    Path(gguf).unlink()


@dataclass
class Node:
    environment: dict[str, str]
    client: openai.OpenAI

    def command(self, *arguments, exit_codes=(0,)):
        return output_of([os.environ["TEST_AMAS"], *arguments], self.environment, exit_codes)


@pytest.fixture(scope="module")
def node(directory, environment, workspace, providers):
    log = directory / "amas.log"
    command = [os.environ["TEST_AMAS"], "dev", "--no-postgres", "--port", "0"]
    command += ["--data", directory / "node", "--workspace", workspace]
    settings = {"AMAS_PROVIDERS": json.dumps(providers), "AMAS_ROUTER_HEDGE_PERCENT": "0"}
    with running_server(command, lambda: BANNER.search(log.read_text()), log, env=environment | settings) as ready:
        url, key = ready[1], Path(ready[2]).read_text().strip()
        with openai.OpenAI(
            base_url=f"{url}/v1",
            api_key=key,
            max_retries=0,
            timeout=TIMEOUT_SECONDS,
            default_headers={"X-Amas-Timeout": str(TIMEOUT_SECONDS)},
        ) as client:
            yield Node({**environment, "AMAS_URL": url, "AMAS_TOKEN": key}, client)


@pytest.fixture(scope="module")
def result_without_model(environment, workspace):
    command = [os.environ["TEST_AMAS"], "run", "code_analysis", ".", "--local", "-o", "json"]
    return json.loads(output_of(command, environment, cwd=workspace).stdout)["agent_results"]["code_analysis"]


@pytest.fixture
def no_other_provider(node, provider):
    (other,) = set(PROVIDERS) - {provider}
    node.command("providers", "disable", other)
    yield
    node.command("providers", "enable", other)


def test_chat(node, provider):
    create = node.client.chat.completions.with_raw_response.create
    response = create(model=provider, messages=GREETING, max_tokens=16, temperature=0)
    assert response.headers["X-Amas-Provider"] == provider
    completion = response.parse()
    (choice,) = completion.choices
    assert choice.message.role == "assistant"
    assert choice.message.content
    assert choice.finish_reason in {"stop", "length"}
    assert completion.usage.prompt_tokens > 0
    assert 0 < completion.usage.completion_tokens <= 16


def test_stream(node, provider):
    stream = node.client.chat.completions.create(
        model=provider,
        messages=GREETING,
        max_tokens=16,
        temperature=0,
        stream=True,
        stream_options={"include_usage": True},
    )
    assert stream.response.headers["X-Amas-Provider"] == provider
    chunks = list(stream)
    choices = [choice for chunk in chunks for choice in chunk.choices]
    assert "".join(choice.delta.content or "" for choice in choices)
    assert [choice.finish_reason for choice in choices if choice.finish_reason] in (["stop"], ["length"])
    assert chunks[-1].usage.completion_tokens > 0


def test_schema(node, provider):
    # Every value is bounded, so the model cannot ramble until the token limit.
    properties = {"colour": {"type": "string", "enum": ["blue", "green"]}, "sure": {"type": "boolean"}}
    schema = {"type": "object", "properties": properties, "required": list(properties), "additionalProperties": False}
    completion = node.client.chat.completions.create(
        model=provider,
        messages=[{"role": "user", "content": "What colour is the sky? Reply in JSON."}],
        temperature=0,
        response_format={"type": "json_schema", "json_schema": {"name": "sky", "strict": True, "schema": schema}},
    )
    reply = json.loads(completion.choices[0].message.content)
    assert reply.keys() == properties.keys()
    assert reply["colour"] in properties["colour"]["enum"]
    assert isinstance(reply["sure"], bool)


def test_providers_test_command(node, provider):
    timeout = str(TIMEOUT_SECONDS)
    result = node.command("providers", "test", provider, "--timeout", timeout, "-o", "json", exit_codes=(0, 1))
    (report,) = json.loads(result.stdout)["providers"]
    assert report["provider_id"] == provider
    statuses = {check["check"]: check["status"] for check in report["checks"]}
    assert statuses.keys() == {"chat", "stream", "tools", "schema", "embeddings"}
    assert set(statuses.values()) <= {"ok", "failed", "unsupported"}
    assert (statuses["chat"], statuses["stream"]) == ("ok", "ok"), report
    assert result.returncode == (1 if "failed" in statuses.values() else 0)


@pytest.mark.usefixtures("no_other_provider")
def test_agent_task(node, provider, workspace, result_without_model):
    assert result_without_model["recommendations"]
    task = node.command("run", "code_analysis", str(workspace), "--timeout", str(2 * TIMEOUT_SECONDS), "-o", "json")
    result = json.loads(task.stdout)["agent_results"]["code_analysis"]
    assert result["success"]
    outcomes = [attempt["outcome"] for attempt in result["attempts"] if attempt["provider"] == provider]
    assert {"completed", "malformed_answer"} & set(outcomes), result["attempts"]
    assert result["finding_counts"] == result_without_model["finding_counts"]
    assert set(result_without_model["recommendations"]) <= set(result["recommendations"])
    assert result.get("provider") == provider or result.get("model_error"), result


def test_the_provider_flag_is_all_that_a_new_node_needs(tmp_path, environment, providers, provider):
    url = next(entry["base_url"] for entry in providers if entry["id"] == provider)
    command = [os.environ["TEST_AMAS"], "dev", "--no-postgres", "--port", "0", "--data", tmp_path / "node"]
    command += ["--provider", f"{provider.replace('-', '.')}:smol@{url}"]
    log = tmp_path / "amas.log"
    with (
        running_server(command, lambda: BANNER.search(log.read_text()), log, env=environment) as ready,
        openai.OpenAI(base_url=f"{ready[1]}/v1", api_key=Path(ready[2]).read_text().strip()) as client,
    ):
        stream = client.chat.completions.create(model="auto", messages=GREETING, max_tokens=8, stream=True)
        assert "".join(choice.delta.content or "" for chunk in stream for choice in chunk.choices)
