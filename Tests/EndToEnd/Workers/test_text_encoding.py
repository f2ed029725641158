"""Long text has its own encoder, whose bytes must be those of the standard one."""

import json

import pytest
from amas._values.encoding import SHORT_TEXT_LENGTH, encode

PADDING = "x" * SHORT_TEXT_LENGTH


def test_every_character_is_encoded_as_by_the_standard_encoder():
    samples = [*map(chr, range(0x100)), "\u2028", "\uffff", "😀", '\\"', "\\n", '"\\\n', "\n\t"]
    for sample in samples:
        text = sample + PADDING + sample
        assert encode(text) == json.dumps(text, ensure_ascii=False).encode()


def test_a_lone_surrogate_is_refused():
    with pytest.raises(UnicodeEncodeError):
        encode(PADDING + "\ud800")
