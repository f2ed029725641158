"""How far a branch has replayed, in the sequence numbers of the stored calls."""

from dataclasses import dataclass


@dataclass(eq=False, slots=True)
class Cursor:
    """Each number is the highest sequence that some branches have passed. A new call counts as infinity.

        await ctx.astep("a", work)            # stored as 1
        task = asyncio.create_task(child())   # its checkpoint is stored as 3
        await ctx.astep("b", work)            # stored as 2
        await task

    After all three checkpoints, the parent has `own` 2 and `subtree` 3. Its `joined` is 2 until the task has finished,
    and then 3. The task has `inherited` 1.
    """

    # The branch alone.
    own: float = 0
    # The branch and its finished descendants.
    joined: float = 0
    # The branch and all its descendants.
    subtree: float = 0
    # Its ancestors, when it started.
    inherited: float = 0
    # The same without their finished descendants, which it may have run beside in an earlier attempt.
    at_start: float = 0
    # True once the branch or a finished descendant has passed a call.
    has_advanced: bool = False

    def for_child(self) -> "Cursor":
        """A child starts from `own`, because timing decides whether a sibling has finished by then."""
        return Cursor(own=self.own, joined=self.own, inherited=max(self.joined, self.inherited), at_start=self.own)

    def advance(self, sequence: float, is_joined: bool) -> None:
        """`is_joined` is false if a running descendant has passed the sequence."""
        self.subtree = max(self.subtree, sequence)
        if is_joined:
            self.joined = max(self.joined, sequence)
            self.has_advanced = True
