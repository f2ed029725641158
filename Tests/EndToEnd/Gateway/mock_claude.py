"""A small program with the options, headers, transcript and output of Claude Code, and only the tool Bash."""

import json
import os
import subprocess
import sys
import threading
import urllib.request
import uuid
from pathlib import Path

TRANSCRIPT_LAG_SECONDS = 0.1


def option(name):
    return sys.argv[sys.argv.index(name) + 1] if name in sys.argv else None


session = option("--resume") or str(uuid.uuid4())
transcript = Path.home() / f".claude/projects/mock/{session}.jsonl"
transcript.parent.mkdir(parents=True, exist_ok=True)
messages = [json.loads(line)["message"] for line in transcript.read_text().splitlines()] if option("--resume") else []


def save(added):
    with transcript.open("a") as file:
        file.writelines(json.dumps({"type": message["role"], "message": message}) + "\n" for message in added)


def call_model():
    tools = [{"name": "Bash", "input_schema": {"type": "object"}}]
    body = {"model": option("--model"), "max_tokens": 200, "stream": True, "tools": tools, "messages": messages}
    headers = {
        "Authorization": f"Bearer {os.environ['ANTHROPIC_AUTH_TOKEN']}",
        "Content-Type": "application/json",
        "X-Claude-Code-Request-Class": "main",
        "X-Claude-Code-Session-Id": session,
    }
    url = f"{os.environ['ANTHROPIC_BASE_URL']}/v1/messages"
    blocks = []
    with urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode(), headers)) as response:
        for event in (json.loads(line[5:]) for line in response if line.startswith(b"data:")):
            if event["type"] == "content_block_start":
                blocks.append((event["content_block"], []))
            elif event["type"] == "content_block_delta":
                blocks[-1][1].append(event["delta"].get("text") or event["delta"].get("partial_json", ""))
    return [
        block | ({"text": "".join(pieces)} if block["type"] == "text" else {"input": json.loads("".join(pieces))})
        for block, pieces in blocks
    ]


def run(call):
    output = subprocess.run(["sh", "-c", call["input"]["command"]], capture_output=True, text=True).stdout
    return {"type": "tool_result", "tool_use_id": call["id"], "content": output}


unsaved = [{"role": "user", "content": sys.stdin.read()}]
while True:
    messages += unsaved
    saving = threading.Timer(TRANSCRIPT_LAG_SECONDS, save, [unsaved])
    saving.start()
    reply = {"role": "assistant", "content": call_model()}
    print(json.dumps({"type": "assistant", "message": reply}), flush=True)
    results = [run(block) for block in reply["content"] if block["type"] == "tool_use"]
    saving.join()
    if not results:
        save([reply])
        print(json.dumps({"type": "result", "is_error": False, "result": reply["content"][-1]["text"]}))
        break
    unsaved = [reply, {"role": "user", "content": results}]
