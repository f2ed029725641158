"""What programs do that were written for OpenAI's own service, with its official client. Fails at the first thing that is not so.

usage: openai_client.py BASE_URL KEY PROVIDER
"""

import asyncio
import json
import sys

import openai
from pydantic import BaseModel

base_url, key, provider = sys.argv[1:]
settings = {"base_url": base_url, "api_key": key, "max_retries": 0, "timeout": 60}
client = openai.OpenAI(**settings)
question = [{"role": "user", "content": "How is the weather?"}]


def refused(kind, code, **changes):
    """The client raises the exception that programs catch, with the code that they look at."""
    try:
        client.with_options(**changes.pop("options", {})).chat.completions.create(
            **{"model": "auto", "messages": question, **changes})
    except kind as error:
        assert error.code == code and error.request_id, (error.code, error.request_id)
    else:
        raise AssertionError(f"{kind.__name__} expected for {changes}")


def models():
    names = [model.id for model in client.models.list()]
    assert "auto" in names and any(name.startswith(provider + "/") for name in names), names
    for name in names:
        assert client.models.retrieve(name).id == name


def answers():
    whole = client.chat.completions.create(model="auto", messages=question, max_tokens=8)
    assert whole.choices[0].message.content and whole.choices[0].finish_reason == "length", whole
    assert whole.usage.total_tokens == whole.usage.prompt_tokens + whole.usage.completion_tokens > 8, whole.usage
    raw = client.chat.completions.with_raw_response.create(model=provider, messages=question)
    assert raw.headers["x-amas-provider"] == provider and raw.parse().choices[0].finish_reason == "stop"


def streams():
    with client.chat.completions.create(
            model="amas/quality_first", messages=question, stream=True, stream_options={"include_usage": True}) as stream:
        chunks = list(stream)
    text = "".join(chunk.choices[0].delta.content or "" for chunk in chunks if chunk.choices)
    assert text and [chunk.choices[0].finish_reason for chunk in chunks if chunk.choices][-1] == "stop"
    assert chunks[-1].usage.completion_tokens > 0 and len({chunk.id for chunk in chunks}) == 1


def tools():
    class City(BaseModel):
        """Tells the weather of a city."""
        name: str

    tool = openai.pydantic_function_tool(City)
    call = client.chat.completions.create(model="auto", messages=question, tools=[tool]).choices[0]
    assert call.finish_reason == "tool_calls" and call.message.tool_calls[0].function.name == "City"
    city = City.model_validate_json(call.message.tool_calls[0].function.arguments)
    # What the client writes of the answer is what it sends back.
    result = {"role": "tool", "tool_call_id": call.message.tool_calls[0].id, "content": json.dumps({city.name: "fair"})}
    end = client.chat.completions.create(
        model="auto", messages=[*question, call.message, result], tools=[tool], tool_choice="none")
    assert end.choices[0].message.content
    with client.chat.completions.stream(model="auto", messages=question, tools=[tool]) as stream:
        streamed = stream.get_final_completion().choices[0].message.tool_calls[0].function
    assert streamed.parsed_arguments == city, streamed


def schemas():
    class Weather(BaseModel):
        temperature: int
        wind: list[str]

    parsed = client.chat.completions.parse(model="auto", messages=question, response_format=Weather)
    assert isinstance(parsed.choices[0].message.parsed, Weather), parsed


def embeddings():
    # The client asks for base64 by itself.
    made = client.embeddings.create(model="auto", input=["one", "two"])
    assert [one.index for one in made.data] == [0, 1] and all(one.embedding for one in made.data)
    plain = client.embeddings.create(model="auto", input="one", encoding_format="float")
    assert all(abs(a - b) < 1e-6 for a, b in zip(plain.data[0].embedding, made.data[0].embedding, strict=True))


def errors():
    refused(openai.AuthenticationError, "unauthenticated", options={"api_key": "nobody"})
    refused(openai.NotFoundError, "model_not_found", model="no/such/model")
    refused(openai.BadRequestError, "bad_request", temperature=3)


async def together():
    async with openai.AsyncOpenAI(**settings) as many:
        answered = await asyncio.gather(
            *(many.chat.completions.create(model="auto", messages=question) for _ in range(50)))
        assert all(answer.choices[0].message.content for answer in answered)


for case in (models, answers, streams, tools, schemas, embeddings, errors):
    case()
asyncio.run(together())
print("passed")
