"""HTTP clients for the OpenAI SDK that can be created at import: each call uses the lease of its agent."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import functools
import ssl

import httpx2
import openai

from .._worker.model_labels import labels
from .._worker.proxy import loopback_url
from ..context import current
from ._backtests import GATEWAY_URL

# Each request replaces both.
BASE_URL: str = GATEWAY_URL
API_KEY: str = "lease"


def _direct(request: httpx2.Request) -> None:
    context = current()
    # That server knows the worker's endpoints and TLS settings.
    target = httpx2.URL(loopback_url())
    request.url = request.url.copy_with(host=target.host, port=target.port)
    request.headers.update({"Authorization": f"Bearer {context.api_key}", **labels()})


async def _direct_async(request: httpx2.Request) -> None:
    _direct(request)


@functools.cache
def http_clients() -> tuple[httpx2.Client, httpx2.AsyncClient]:
    """They keep no connections, so all threads and event loops can share them."""
    limits = httpx2.Limits(max_connections=None, max_keepalive_connections=0)
    # Loading the system's authorities is slow, and loopback needs none.
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    return (
        httpx2.Client(limits=limits, verify=tls, trust_env=False, event_hooks={"request": [_direct]}),
        httpx2.AsyncClient(limits=limits, verify=tls, trust_env=False, event_hooks={"request": [_direct_async]}),
    )


def openai_client() -> openai.AsyncOpenAI:
    return openai.AsyncOpenAI(base_url=BASE_URL, api_key=API_KEY, http_client=http_clients()[1])
