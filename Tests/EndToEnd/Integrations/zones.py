"""A zoneinfo directory that is newer than any built-in rules."""

from pathlib import Path

from harness import execute

VERSION = "2999a"
# Each has another kind of rule: southern, negative or half-hour saving, or a change outside 0 to 24 o'clock.
RULES = f"""# version {VERSION}
R North 2000 max - Mar lastSun 1u 1 -
R North 2000 max - Oct lastSun 1u 0 -
R South 2000 max - Apr Sun>=1 2 0 -
R South 2000 max - Oct Sun>=1 2 0:30 -
R Winter 2000 max - Mar Fri>=23 2 0 -
R Winter 2000 max - Oct lastSun 2 -1 -
Z America/Vancouver -8 North %z 2021
-3:30 - %z
Z Test/North -2 North %z
Z Test/South 10:30 South %z
Z Test/Winter 1 Winter IST/GMT
Z Test/Listed 1 North %z 2200
5 - %z
L Test/South Test/Link
"""
NAMES = ["America/Vancouver", "Test/North", "Test/South", "Test/Winter", "Test/Listed", "Test/Link"]


def compile_into(directory: Path) -> Path:
    (directory / "tzdata.zi").write_text(RULES)
    execute("/usr/sbin/zic", "-b", "slim", "-d", directory, directory / "tzdata.zi")
    return directory
