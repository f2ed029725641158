#!/bin/sh
# Registers the server of mcp_server.py, creates an agent with its tools and runs it. See ../mcp.md.
# usage: mcp-agent.sh http://localhost:PORT/mcp
set -eu

amas mcp add shop "$1"
amas mcp policy shop order_status read_only

amas agents create --name Support --type support --tool 'shop/*' --prompt-file - <<'PROMPT'
You handle complaints for a shop. Look up the order, and refund it only if it is lost.
PROMPT

# Prints the arguments of the refund and the command that approves it, then waits.
amas run support --parameter complaint='Order 1002 has not arrived.'
