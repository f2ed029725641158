"""The error that the harness raises."""


class Failure(RuntimeError):
    """A command failed, a server returned an error status, or a wait timed out."""
