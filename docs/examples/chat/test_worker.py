"""Runs the chat in memory without a model, and crashes it after every checkpoint."""

import unittest
from typing import Any
from unittest import mock

import amas
from amas.testing import Environment
from worker import worker


def count_messages(ctx: amas.Context, history: list[dict[str, Any]]) -> str:
    return f"messages: {len(history)}, files: {[file.name for file in ctx.files]}"


class ChatTest(unittest.TestCase):
    @mock.patch("worker.reply", count_messages)
    def test_it_accepts_a_file_and_returns_one(self) -> None:
        with Environment(worker, interrupt=True, explicit=True) as env:
            chat = env.conversation("chat", "ada")
            first = chat.ask("Read this", files=[("note.txt", b"Hello")])
            self.assertEqual(first, "messages: 1, files: ['note.txt']")
            second = chat.ask("Thanks")
            self.assertEqual(second, "messages: 3, files: []")
            transcript = env.download(chat.ask("/transcript")).decode()
            self.assertEqual(transcript, f"user: Read this\nassistant: {first}\nuser: Thanks\nassistant: {second}\n")
