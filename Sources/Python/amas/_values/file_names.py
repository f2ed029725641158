"""The cluster's rules for the name and the media type of a file. Both come from untrusted senders."""

import codecs
import contextlib
import os
import re

from ..errors import NonRetryableError

NAME_BYTES: int = 255
# A longer suffix is not kept when a name is shortened.
EXTENSION_BYTES: int = 16
DEFAULT_NAME: str = "file"
PDF: str = "application/pdf"
# The cluster accepts these types only if the first bytes confirm them.
SIGNATURES: dict[str, re.Pattern[bytes]] = {
    "image/png": re.compile(rb"\x89PNG\r\n\x1a\n"),
    "image/jpeg": re.compile(rb"\xff\xd8\xff"),
    "image/gif": re.compile(rb"GIF8[79]a"),
    "image/webp": re.compile(rb"RIFF.{4}WEBP", re.DOTALL),
    # Some generators write a byte order mark or white space first.
    PDF: re.compile(rb"[\xef\xbb\xbf \t\n\r]{0,59}%PDF-"),
}
_STRUCTURED_TEXT: re.Pattern[str] = re.compile(r"application/.*(json|xml|yaml)")
# Control characters, bidirectional controls, and the surrogates of a name that is not UTF-8.
_INVISIBLE: re.Pattern[str] = re.compile(
    "[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069\ud800-\udfff]"
)
# Characters that Windows forbids or takes for a drive, and the names of its devices.
_RESERVED_ON_WINDOWS: re.Pattern[str] = re.compile(r'[<>:"|?*]|[. ]$|^(?=(con|prn|aux|nul|com\d|lpt\d)\b)', re.I)


def clean_name(name: str) -> str:
    """Returns a name that is a single component of a path."""
    name = _INVISIBLE.sub("", re.split(r"[/\\]", name)[-1]).strip(" ")
    if len(name.encode()) > NAME_BYTES:
        extension = os.path.splitext(name)[1]
        kept = extension if len(extension.encode()) - 1 <= EXTENSION_BYTES else ""
        name = name.encode()[: NAME_BYTES - len(kept.encode())].decode(errors="ignore") + kept
    return name if name.strip(".") else DEFAULT_NAME


def local_name(name: str) -> str:
    """`clean_name` for this machine's file system."""
    name = clean_name(name)
    return _RESERVED_ON_WINDOWS.sub("_", name) if os.name == "nt" else name


def detected_type(content: bytes) -> str | None:
    return next((media_type for media_type, signature in SIGNATURES.items() if signature.match(content)), None)


def is_text(media_type: str) -> bool:
    """Whether the gateway gives a model such a file as text."""
    return media_type.startswith("text/") or _STRUCTURED_TEXT.fullmatch(media_type) is not None


def text_of(content: bytes) -> str:
    """Decodes a text file as the gateway does. Spreadsheets export UTF-8 or UTF-16 with a byte order mark."""
    is_utf16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    with contextlib.suppress(UnicodeDecodeError):
        if "\0" not in (text := content.decode("utf-16" if is_utf16 else "utf-8-sig")):
            return text
    raise NonRetryableError("a file for the model is not text in UTF-8 or UTF-16; decode it in the agent")
