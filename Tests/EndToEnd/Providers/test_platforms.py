"""Requests to Azure, Bedrock and Vertex, compared with those of the vendors' SDKs."""

import json
import re

import anthropic
import openai
import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from gateway import HELLO
from vendor import EVENTS, TEXT, aws_chunks, aws_frame

KEY = "sample-key"
AWS = {"Version": 1, "AccessKeyId": "SAMPLEID", "SecretAccessKey": "sample/secret"}
PROFILE = "arn:aws:bedrock:us-east-1:123456789012:inference-profile/us.anthropic.claude-v1:0"
# The SDK requests a later API version. These are the platforms' names for 2023-06-01.
FIRST_VERSIONS = {"bedrock": "bedrock-2023-05-31", "vertex": "vertex-2023-10-16"}
VERTEX = "/v1/projects/p/locations/europe-west1"


def assert_same_target(ours, theirs):
    assert ours.path == theirs.path
    credentials = {(name, ours.headers[name]) for name in ("Authorization", "api-key", "x-api-key")}
    [(name, value)] = [pair for pair in credentials if pair[1]]
    assert theirs.headers[name] == value


def claude_client(platform, url):
    if platform == "vertex":
        return anthropic.AnthropicVertex(base_url=f"{url}/v1", project_id="p", region="europe-west1", access_token=KEY)
    if platform == "bedrock":
        return anthropic.AnthropicBedrock(base_url=url, api_key=KEY, aws_region="us-east-1")
    if platform == "bedrock_mantle":
        return anthropic.AnthropicBedrockMantle(base_url=f"{url}/anthropic", api_key=KEY, aws_region="us-east-1")
    return anthropic.AnthropicFoundry(base_url=f"{url}/anthropic", api_key=KEY)


@pytest.mark.parametrize(
    ("platform", "path", "model"),
    [
        ("vertex", VERTEX, "claude@20260101"),
        ("bedrock", "", PROFILE),
        ("bedrock_mantle", "/anthropic/v1", "anthropic.claude"),
        ("azure", "/anthropic/v1", "claude"),
    ],
)
def test_claude_is_called_as_anthropic_s_sdk_calls_it(gateway, vendor, provider, platform, path, model):
    key = gateway.key_file(KEY)
    gateway.configure(provider(path, dialect="anthropic", platform=platform, model=model, api_key_file=key))
    messages = [{"role": "user", "content": [{"type": "text", "text": "hello"}]}]
    request = {"model": model, "max_tokens": 50, "messages": messages}
    through_amas = anthropic.Anthropic(base_url=gateway.cluster.url, api_key=gateway.cluster.key)
    for client in (through_amas, claude_client(platform, vendor.url)):
        assert client.messages.create(**request, stream=False).content[0].text == TEXT
        with client.messages.stream(**request) as stream:
            assert stream.get_final_text() == TEXT
            assert stream.get_final_message().usage.output_tokens == 100
    for ours, theirs in zip(vendor.calls[:2], vendor.calls[2:], strict=True):
        assert_same_target(ours, theirs)
        if platform in FIRST_VERSIONS and ours.headers["anthropic-version"] == "2023-06-01":
            theirs.body["anthropic_version"] = FIRST_VERSIONS[platform]
        assert ours.body == theirs.body


@pytest.mark.parametrize(("auth", "argument"), [("api_key", "api_key"), ("bearer", "azure_ad_token")])
def test_azure_deployments_are_called_as_openai_s_sdk_calls_them(gateway, vendor, provider, auth, argument):
    fields = {"platform": "azure", "api_version": "2024-10-21", "auth": auth, "embedding_model": "vectors"}
    gateway.configure(provider("/openai", api_key_file=gateway.key_file(KEY), **fields))
    direct = openai.AzureOpenAI(azure_endpoint=vendor.url, api_version="2024-10-21", **{argument: KEY})
    for client in (openai.OpenAI(base_url=f"{gateway.cluster.url}/v1", api_key=gateway.cluster.key), direct):
        assert client.chat.completions.create(model="m", messages=HELLO).choices[0].message.content == TEXT
        assert client.embeddings.create(model="vectors", input="hello").data[0].embedding == [0.5]
    for ours, theirs in zip(vendor.calls[:2], vendor.calls[2:], strict=True):
        assert_same_target(ours, theirs)


def test_gemini_on_vertex(gateway, vendor, provider):
    gateway.configure(provider(VERTEX, dialect="gemini", platform="vertex", api_key_file=gateway.key_file(KEY)))
    assert gateway.chat().json()["choices"][0]["message"]["content"] == TEXT
    [call] = vendor.calls
    assert (call.path, call.key) == (f"{VERTEX}/publishers/google/models/m:generateContent", KEY)


def signing(gateway, token):
    file = gateway.key_file(json.dumps({**AWS, "SessionToken": token}, indent=2))
    return {"auth": "aws_sigv4", "aws_region": "eu-west-1", "api_key_file": file}


@pytest.mark.parametrize("token", [None, "sample+session/token=="])
@pytest.mark.parametrize("platform", ["bedrock", "bedrock_mantle"])
def test_signatures_equal_botocore_s(gateway, vendor, provider, platform, token):
    models = ["claude-v1:0", PROFILE, {"model": "gpt", "dialect": "openai"}]
    guardrail = {"X-Amzn-Bedrock-GuardrailIdentifier": "two  spaces", "X-Amzn-Bedrock-GuardrailVersion": 1}
    fields = {"platform": platform, "models": models, "headers": guardrail, **signing(gateway, token)}
    gateway.configure(provider("", dialect="anthropic", **fields))
    credentials = Credentials(AWS["AccessKeyId"], AWS["SecretAccessKey"], token)
    signer = SigV4Auth(credentials, platform.replace("_", "-"), "eu-west-1")
    for model in ("claude-v1:0", PROFILE, "gpt"):
        assert gateway.chat(model, TEXT).status_code == 200
        call = vendor.calls[-1]
        headers = {name: value for name, value in call.headers.items() if re.match("host|x-amz", name.lower())}
        request = AWSRequest("POST", vendor.url + call.path, headers, call.raw)
        request.context["timestamp"] = call.headers["x-amz-date"]
        signature = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
        names = signer.signed_headers(signer.headers_to_sign(request))
        fields = f"Credential={signer.scope(request)}, SignedHeaders={names}, Signature={signature}"
        assert call.headers["Authorization"] == f"AWS4-HMAC-SHA256 {fields}"
        assert call.headers["x-amz-content-sha256"] == signer.payload(request)
        assert call.headers["x-amz-security-token"] == token
        assert call.headers["X-Amzn-Bedrock-GuardrailVersion"] == "1"


def test_a_quoted_session_token_is_masked(gateway, vendor, provider):
    token = "sessiontoken" * 80
    gateway.configure(provider(platform="bedrock", **signing(gateway, token)))
    vendor.respond = lambda call: call.reply(400, f"canonical request: {token}".encode())
    assert "canonical request: (secret)" in gateway.chat().text


def test_errors_in_a_bedrock_stream(gateway, vendor, provider):
    bedrock = provider("", dialect="anthropic", platform="bedrock")
    standby = provider(dialect="anthropic")
    gateway.configure(bedrock, standby)

    def stream(model, frames):
        vendor.respond = lambda call: call.reply(200, frames) if "invoke" in call.path else call.succeed()
        return gateway.chat(model, stream=True)

    overflow = aws_frame("exception", "validationException", {"message": "Input is too long for requested model."})
    assert stream(bedrock["id"], overflow).json()["error"]["code"] == "context_length_exceeded"
    damaged = aws_chunks(EVENTS).replace(b"application/json", b"application/jsom", 1)
    assert stream("auto", damaged).headers["X-Amas-Provider"] == standby["id"]
    assert "providers_failed" in stream(bedrock["id"], aws_chunks(EVENTS[:4])[:-9]).text
    throttled = aws_frame("exception", "throttlingException", {"message": "Too many tokens, try again in 300s"})
    assert stream(bedrock["id"], throttled).status_code == 429


def test_an_arn_is_listed_without_its_account(gateway, vendor, provider):
    models = [PROFILE, {"model": f"{PROFILE}0", "model_name": "named"}]
    settings = provider("", dialect="anthropic", platform="bedrock", models=models)
    gateway.configure(settings)
    listed = gateway.http.get(f"{gateway.cluster.url}/v1/models").json()["data"]
    names = [model["id"] for model in listed if model["owned_by"] == settings["id"]]
    assert names == [f"{settings['id']}/{name}" for name in ("inference-profile/us.anthropic.claude-v1:0", "named")]
    assert [gateway.chat(name).status_code for name in names] == [200, 200]
    assert "123456789012" not in gateway.chat("unknown").text
