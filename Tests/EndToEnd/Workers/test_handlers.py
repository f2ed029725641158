"""Reading the `try` statements of an agent's source file."""

import ast
import gc

from amas._replay.handlers import _try_statements


def test_a_collection_that_parses_code_does_not_break_the_parser(tmp_path):
    path = tmp_path / "agent.py"
    path.write_text("try:\n    pass\nexcept OSError:\n    pass\n" * 1000)

    def parse(*_):
        ast.parse("1")

    gc.callbacks.append(parse)
    try:
        assert len(_try_statements(str(path))) == 1000
    finally:
        gc.callbacks.remove(parse)
    assert gc.isenabled()
