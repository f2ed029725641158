"""A real identity provider with one user, alice of the group ops, and one client, amas.

usage: identity_provider.py canaille|mock PORT REDIRECT_URL

Canaille checks all that a provider has to, and signs with RS512. The mock keeps no passwords, names no key, and signs
with RS256.
"""

import os
import sys
import warnings

warnings.simplefilter("ignore")
os.environ["AUTHLIB_INSECURE_TRANSPORT"] = "1"

from werkzeug.serving import WSGIRequestHandler, make_server

from lifetime import end_with_parent

kind, port, redirect_url = sys.argv[1], int(sys.argv[2]), sys.argv[3]


class Quiet(WSGIRequestHandler):
    def log(self, *_):
        pass


def canaille():
    from canaille import create_app
    from canaille.app import models
    from canaille.backends import Backend
    from joserfc.jwk import RSAKey

    key = RSAKey.generate_key(2048, auto_kid=True).as_dict(private=True)
    app = create_app({
        "SECRET_KEY": "a secret of the tests",
        "SERVER_NAME": f"127.0.0.1:{port}",
        "PREFERRED_URL_SCHEME": "http",
        "CANAILLE": {"DATABASE": "memory"},
        "CANAILLE_OIDC": {"REQUIRE_NONCE": True, "ACTIVE_JWKS": [key]},
    })
    with app.app_context():
        alice = models.User(
            user_name="alice", password="correct horse battery", formatted_name="Alice A", family_name="A",
            emails=["alice@example.org"])
        Backend.instance.save(alice)
        Backend.instance.save(models.Group(display_name="ops", members=[alice]))
        client = models.Client(
            client_id="amas", client_secret="the client's secret", client_name="AMAS", redirect_uris=[redirect_url],
            grant_types=["authorization_code"], response_types=["code"], scope=["openid", "profile", "email", "groups"],
            token_endpoint_auth_method="client_secret_basic")
        Backend.instance.save(client)
        client.audience = [client]
        Backend.instance.save(client)
    return app


def mock():
    from oidc_provider_mock import User, app

    claims = {"preferred_username": "alice", "name": "Alice A", "email": "alice@example.org", "groups": ["ops"]}
    return app(require_nonce=True, user_claims=[User(sub="alice", claims=claims)])


application = {"canaille": canaille, "mock": mock}[kind]()
end_with_parent()
make_server("127.0.0.1", port, application, threaded=True, request_handler=Quiet).serve_forever()
