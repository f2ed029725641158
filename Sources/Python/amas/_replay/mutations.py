"""Removes from the digests of a call what its own function has changed."""

from .._digests.fingerprint import MUTATED, Fingerprint, fingerprint
from .._digests.subjects import subjects_of
from .tree import Call


def discount_mutations(call: Call) -> None:
    """A replay skips the function, so a list or a counter that the function changes will differ there.

    In the first run, the second call gets a list with one item. In a replay, it gets an empty one:

        log = []
        ctx.step("visit", append_page, log)
        ctx.step("visit", append_page, log)
    """
    if inputs := call.inputs:
        call.inputs = None
        notes = call.identity.notes._replace(inputs=inputs.digest_after_call())
        call.identity = call.identity._replace(notes=notes)
    if inputs := call.keyed_inputs:
        call.keyed_inputs = None
        notes = call.identity.notes._replace(keyed_inputs=inputs.digest_after_call())
        call.identity = call.identity._replace(notes=notes)
    if arguments := call.arguments:
        call.arguments = None
        prefixes = call.branch.level.attempt.prefixes
        reading = fingerprint(call.function, *arguments, prefixes)
        call.identity = call.identity._replace(
            digests=Fingerprint(*_unchanged(call.identity.digests, reading.digests)),
            subjects=_unchanged(call.identity.subjects, subjects_of(reading.variables, prefixes)),
        )


def _unchanged(before: tuple[str, ...], after: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(first if first == second else MUTATED for first, second in zip(before, after, strict=True))
