"""What a service does that lets the cluster's users in: PyJWT checks their access tokens by the keys that the cluster publishes. Fails at the first thing that is not so.

usage: token_client.py BASE_URL TOKEN USER
"""

import sys

import jwt
from cryptography.hazmat.primitives.asymmetric import ec

base_url, token, user = sys.argv[1:]
key = jwt.PyJWKClient(f"{base_url}/.well-known/jwks.json").get_signing_key_from_jwt(token)


def read(text, audience="amas"):
    required = {"require": ["exp", "iat", "jti", "sub"]}
    return jwt.decode(text, key, algorithms=["ES256"], audience=audience, issuer="amas", options=required)


def refused(kind, *arguments):
    try:
        read(*arguments)
    except kind:
        return
    raise AssertionError(f"{kind.__name__} expected")


claims = read(token)
assert claims["sub"] == user, claims
refused(jwt.InvalidAudienceError, token, "another service")
stranger = ec.generate_private_key(ec.SECP256R1())
refused(jwt.InvalidSignatureError, jwt.encode(claims, stranger, "ES256", headers=jwt.get_unverified_header(token)))
print("passed")
