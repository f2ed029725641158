"""A budget holds against calls whose input is far longer than their request."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from callers import COST
from harness import NODES

PDF = {"type": "file", "file": {"filename": "a.pdf", "file_data": "data:application/pdf;base64,JVBERi0="}}
IMAGE = {"type": "image_url", "image_url": {"url": "data:image/png;base64,iVBORw0KGgo="}}


@pytest.mark.parametrize(
    "fields",
    [
        {"messages": [{"role": "user", "content": [PDF]}, {"role": "user", "content": "long input"}]},
        {"messages": [{"role": "user", "content": [IMAGE]}, {"role": "user", "content": "long input"}]},
        {"web_search_options": {}},
        {"cached_content": "stored"},
    ],
    ids=["document", "image", "vendor tool", "stored input"],
)
def test_a_burst_ends_within_one_call_per_node(key, fields):
    # Each call costs $27.10.
    key.limit(daily_usd=50 * COST)
    with ThreadPoolExecutor(24) as pool:
        replies = list(pool.map(lambda node: key.chat(text="long input", node=node, **fields), list(NODES) * 8))
    refusals = [reply.text for reply in replies if reply.status != 200]
    assert all("insufficient_quota" in text for text in refusals), refusals
    assert 2 <= len(replies) - len(refusals) <= 1 + len(NODES)
