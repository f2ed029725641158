"""Runs both workers in memory, on a temporary repository and with a function in place of Claude Code."""

import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import amas
import coder
import publisher
from amas.testing import Environment
from publisher import AUTHOR, git


def write_prices(ctx: amas.Context, prompt: str) -> str:
    ctx.step("write", (ctx.directory / "prices.py").write_text, "TAX = 21\n")
    return "The tax is 21."


class ChangeTest(unittest.TestCase):
    @mock.patch("amas.adapters.claude_code.run", write_prices)
    def test_the_change_is_pushed_only_after_its_approval(self) -> None:
        with (
            tempfile.TemporaryDirectory() as directory,
            mock.patch.dict(os.environ, GIT_URL_PREFIX=directory),
            Environment(publisher.worker, coder.worker, interrupt=True, explicit=True) as env,
        ):
            origin = Path(directory)
            git(origin, "init", "--initial-branch=main")
            git(origin, *AUTHOR, "commit", "--allow-empty", "--no-gpg-sign", "--message=Start")
            run = env.submit("change", {"url": directory, "request": "Set the tax to 21"})
            self.assertIn("+TAX = 21", run.checkpoints["diff"])
            self.assertEqual(git(origin, "branch"), "* main\n")
            run.approve()
            self.assertEqual(git(origin, "show", f"{run.result()['branch']}:prices.py"), "TAX = 21\n")
