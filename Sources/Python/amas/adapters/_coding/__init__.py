"""Runs a coding agent's program durably. `run.py` has the mechanism, and `program.py` what each program supplies."""
