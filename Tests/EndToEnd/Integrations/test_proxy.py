"""`integrations.use_proxy`. The mocks of the other tests are on loopback, which is never proxied."""

from mocks.slack import Slack


def test_an_integration_goes_through_the_proxy(amas, start):
    class Proxy(Slack):
        port = amas.cluster.port + 83

    proxy = start(Proxy)
    amas.perform(amas.connect(proxy, base_url="http://slack.test"), "custom_message", text="Hello")
    assert [request.headers["Host"] for request in proxy.requests] == ["slack.test"]
