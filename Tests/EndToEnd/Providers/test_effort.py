"""Reasoning effort between dialects."""

import pytest
from gateway import HELLO

REQUESTS = {
    "/v1/chat/completions": {"messages": HELLO, "reasoning_effort": "medium"},
    "/v1/responses": {"input": HELLO, "reasoning": {"effort": "medium"}},
    "/v1/messages": {"messages": HELLO, "thinking": {"type": "adaptive"}, "output_config": {"effort": "medium"}},
}
TOOLS = [{"type": "function", "function": {"name": "f"}}]


@pytest.mark.parametrize(
    ("dialect", "model", "expected"),
    [
        ("openai", "m", {"reasoning_effort": "medium"}),
        ("openai_responses", "m", {"reasoning": {"effort": "medium"}}),
        ("anthropic", "claude-opus-5-6", {"thinking": {"type": "adaptive"}, "output_config": {"effort": "medium"}}),
        ("gemini", "gemini-3.8-flash", {"generationConfig": {"thinkingConfig": {"thinkingLevel": "medium"}}}),
        ("gemini", "gemini-2.5-pro", {"generationConfig": {"thinkingConfig": {"thinkingBudget": 8192}}}),
        ("cohere", "m", {"thinking": {"type": "enabled", "token_budget": 8192}}),
        ("ollama", "gpt-oss:20b", {"think": "medium"}),
        ("ollama", "qwen3", {"think": True}),
    ],
)
def test_every_client_s_effort_reaches_every_dialect(gateway, vendor, provider, dialect, model, expected):
    gateway.configure(provider(dialect=dialect, model=model))
    for path, body in REQUESTS.items():
        response = gateway.post(path, body)
        assert (response.status_code, response.headers.get("X-Amas-Dropped-Parameters")) == (200, None)
        assert vendor.calls[-1].body.items() >= expected.items()


def test_thinking_becomes_an_effort(gateway, vendor, provider):
    gateway.configure(provider())
    budgets = [{"type": "enabled", "budget_tokens": tokens} for tokens in (1024, 10_000, 31_999)]
    for thinking in [{"type": "disabled"}, *budgets]:
        gateway.post("/v1/messages", {"messages": HELLO, "thinking": thinking})
    assert [call.body["reasoning_effort"] for call in vendor.calls] == ["none", "low", "medium", "high"]


def test_claude_s_rules_for_thinking_are_kept(gateway, vendor, provider):
    gateway.configure(provider(dialect="anthropic", model="claude-haiku-4-5"))
    call = {"role": "assistant", "tool_calls": [{"id": "c", "function": {"name": "f", "arguments": "{}"}}]}
    history = [*HELLO, call, {"role": "tool", "tool_call_id": "c", "content": "done"}]
    for fields, budget, dropped in [
        ({"max_tokens": 6000, "temperature": 0}, 3000, "temperature"),
        ({"max_tokens": 1000, "temperature": 0}, None, "reasoning_effort"),
        ({"tools": TOOLS, "tool_choice": "required"}, None, "reasoning_effort"),
        ({"tools": TOOLS, "messages": history}, None, "reasoning_effort"),
    ]:
        assert gateway.chat(reasoning_effort="high", **fields).headers["X-Amas-Dropped-Parameters"] == dropped
        assert vendor.calls[-1].body.get("thinking", {}).get("budget_tokens") == budget
        assert dropped not in vendor.calls[-1].body


@pytest.mark.parametrize(
    ("dialect", "rejected", "error", "kept"),
    [
        ("openai", b"xhigh", "Unsupported value: 'reasoning_effort' does not support 'xhigh'.", b'"high"'),
        ("openai", b"effort", "Unrecognized request argument supplied: reasoning_effort", b"hello"),
        ("anthropic", b"adaptive", "adaptive thinking is not supported on this model", b"budget_tokens"),
    ],
)
def test_a_model_gets_the_nearest_effort_that_it_has(gateway, vendor, provider, dialect, rejected, error, kept):
    gateway.configure(provider(dialect=dialect))
    vendor.respond = lambda call: call.fail(400, error) if rejected in call.raw else call.succeed()
    for _ in range(2):
        vendor.calls.clear()
        assert gateway.post("/v1/responses", {"input": HELLO, "reasoning": {"effort": "xhigh"}}).status_code == 200
        assert kept in vendor.calls[-1].raw
    assert len(vendor.calls) == 1
