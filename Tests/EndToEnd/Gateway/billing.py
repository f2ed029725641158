"""Bills requests as the vendors do, with a prompt cache. Equal text has equally many tokens in every dialect."""

import hashlib
import json

from dialects import Usage

PRICES = {
    "input_usd_per_million_tokens": 4,
    "cached_input_usd_per_million_tokens": 0.4,
    "output_usd_per_million_tokens": 20,
}
UNBILLED = {"type", "role", "id", "call_id", "tool_use_id", "tool_call_id", "signature", "encrypted_content", "status"}


def dollars(usage):
    return (usage.plain * 4 + usage.written * 5 + usage.read * 0.4 + usage.output * 20) / 1e6


def texts_of(value):
    """Yields the texts that a model reads, and None at each cache marker."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, list):
        for element in value:
            yield from texts_of(element)
    elif isinstance(value, dict):
        for name, member in sorted(value.items()):
            if name not in UNBILLED and name != "cache_control":
                yield from texts_of(json.loads(member) if name == "arguments" and isinstance(member, str) else member)
        if "cache_control" in value:
            yield None


class Account:
    def __init__(self):
        self.cached = set()
        self.usages = []

    @property
    def dollars(self):
        return sum(map(dollars, self.usages))

    def bill(self, request):
        """Anthropic caches the prefixes that end at a marker, and OpenAI every prefix."""
        body = request.body
        prompt = [body.get(name) for name in ("tools", "system", "instructions", "messages", "input")]
        prefix = hashlib.sha256()
        known = set(self.cached)
        length = found = read = stored = 0
        for text in texts_of(prompt):
            prefix.update((text or "").encode())
            length += len(text or "")
            if prefix.digest() in known:
                found = length // 4
            if text is None or request.dialect != "messages":
                self.cached.add(prefix.digest())
                read = found
                stored = length // 4
        self.usages.append(Usage(plain=length // 4 - stored, read=read, written=stored - read, output=100))
        return self.usages[-1]
