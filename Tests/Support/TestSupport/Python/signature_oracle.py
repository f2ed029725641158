"""Signs and verifies with PyJWT, which shares no token or key encoding with AMAS.

usage: signature_oracle.py OPERATION FILE
FILE holds the operation's arguments as a JSON array. The result is printed as JSON. Bytes are in base64url.
"""

import hmac
import json
import sys
from pathlib import Path

import jwt
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from jwt.utils import base64url_decode, base64url_encode


def sign(algorithm, key, message):
    return base64url_encode(jwt.get_algorithm_by_name(algorithm).sign(message.encode(), key)).decode()


def public_jwk(algorithm, key):
    return jwt.get_algorithm_by_name(algorithm).to_jwk(key.public_key(), as_dict=True)


def hs256(secret, message):
    # PyJWT refuses a public key as the secret, which is what the forged tokens use.
    return base64url_encode(hmac.digest(secret.encode(), message.encode(), "sha256")).decode()


def verified_claims(token, key_set):
    key = jwt.PyJWKSet.from_json(key_set)[jwt.get_unverified_header(token)["kid"]]
    # Only the signature is checked: the tests have their own clock.
    return json.loads(jwt.PyJWS().decode(token, key.key, algorithms=["ES256"]))


def sample_keys(message):
    """A new public key of each type, and the message's signature by each algorithm."""
    keys = dict.fromkeys(["RS256", "RS384", "RS512", "PS256"], rsa.generate_private_key(65537, 2048))
    keys["ES256"] = ec.generate_private_key(ec.SECP256R1())
    keys["ES384"] = ec.generate_private_key(ec.SECP384R1())
    keys["EdDSA"] = ed25519.Ed25519PrivateKey.generate()
    names = {"rsa": "RS256", "p256": "ES256", "p384": "ES384", "ed25519": "EdDSA"}
    return {
        **{name: public_jwk(algorithm, keys[algorithm]) for name, algorithm in names.items()},
        "weakRSA": public_jwk("RS256", rsa.generate_private_key(65537, 1024)),
        "signatures": {algorithm: sign(algorithm, key, message) for algorithm, key in keys.items()},
    }


def exchange(point, *messages_and_signatures):
    """Verifies the ES256 signature after each message, and signs the messages with a new key."""
    theirs = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), b"\x04" + base64url_decode(point))
    ours = ec.generate_private_key(ec.SECP256R1())
    numbers = ours.public_key().public_numbers()
    messages, signatures = messages_and_signatures[::2], messages_and_signatures[1::2]
    verify = jwt.get_algorithm_by_name("ES256").verify
    return {
        "accepted": [
            verify(message.encode(), theirs, base64url_decode(signature))
            for message, signature in zip(messages, signatures, strict=True)
        ],
        "point": base64url_encode(numbers.x.to_bytes(32) + numbers.y.to_bytes(32)).decode(),
        "signatures": [sign("ES256", ours, message) for message in messages],
    }


operations = {operation.__name__: operation for operation in (hs256, verified_claims, sample_keys, exchange)}
print(json.dumps(operations[sys.argv[1]](*json.loads(Path(sys.argv[2]).read_text()))))
