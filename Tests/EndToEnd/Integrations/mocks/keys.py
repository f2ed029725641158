"""One RSA key pair for GitHub Apps and Salesforce's JWT flow."""

from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from .server import credential

_key = rsa.generate_private_key(65537, 2048)
PUBLIC_KEY = _key.public_key()
# GitHub hands out PKCS #1, and OpenSSL writes PKCS #8.
PKCS1 = _key.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption()).decode()
PKCS8 = _key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
for _pem in (PKCS1, PKCS8):
    credential(_pem.splitlines()[10])
