"""Edits of the programs of generated_agents.py, as a deployment makes them. An effect keeps its label."""

import copy
import random

from generated_agents import NAMES

EDITS = ["insert", "remove", "rename", "wrap", "reorder"]
WRAPPERS = ["in checkpoint", "in branch", "in task"]
# The nodes with one call for each label, which can be its key.
KEYED = ["effect", "fallback", "delay", "timeout"]


def editable(node, code_style):
    """Names repeat, except where the calls look the same. No replay can tell which of two equal calls was removed."""
    kind, label, name, style, *children = node
    if kind in KEYED and style == "hidden":
        return [kind, label, name, "key"]
    if kind in KEYED and code_style:
        return [kind, label, name, code_style]
    if style == "hidden":
        name = f"{name} {label}"
    children = [editable(child, code_style) for child in children]
    return ["block" if kind == "sequence" else kind, label, name, style, *children]


def nodes_of(node):
    return [node, *(inner for child in node[4:] for inner in nodes_of(child))]


def is_inserted_in_checkpoint(program):
    nested = (node for node in nodes_of(program) if node[0] == "nested")
    return any(inner[1] == "inserted" for node in nested for inner in nodes_of(node))


def edited(program, edit, seed):
    choices = random.Random(seed)
    program = copy.deepcopy(program)
    nodes = nodes_of(program)
    node = choices.choice(nodes[1:])
    match edit:
        case "insert":
            pair = [list(node), ["effect", "inserted", choices.choice([*NAMES, "inserted"]), "argument"]]
            node[:] = ["block", "", "", "", *choices.sample(pair, 2)]
        case "remove":
            node[:] = ["block", "", "", ""]
        case "rename":
            choices.choice([each for each in nodes if not each[4:] or each[0] == "nested"])[2] = "renamed"
        case "wrap":
            node[:] = [choices.choice(WRAPPERS), "", "wrapper", "", list(node)]
        case "reorder":
            node = choices.choice([each for each in nodes if len(each[4:]) > 1])
            node[4:] = reversed(node[4:])
    return program
