"""Whether the commands that runbooks are rehearsed by are still there."""

import re

from shipped import FOLDER

PROJECT = FOLDER.parent
BOOKS = [FOLDER / "runbooks.md", *(PROJECT / f"docs/{page}.md" for page in ["backup", "upgrades", "certificates"])]


def is_test(name):
    suite, _, function = name.partition("/")
    declaration = re.compile(rf"(struct|extension) {suite}\b.*@Test.*func {function}\(", re.S)
    return any(declaration.search(path.read_text()) for path in PROJECT.glob("Tests/**/*Tests.swift"))


def exists(command):
    match command.split():
        case ["amas-drill", "run", name]:
            return (PROJECT / f"chaos/drills/{name}.yaml").is_file()
        case ["./cluster/rehearse", name]:
            return (PROJECT / f"cluster/rehearsals/{name}.sh").is_file()
        case ["Tests/EndToEnd/run", name]:
            return (PROJECT / f"Tests/EndToEnd/{name}").is_dir()
        case ["./cluster/swift", "test", "--filter", name]:
            return is_test(name)
    return False


def unrehearsed():
    for book in BOOKS:
        for section in book.read_text().split("\n## ")[1:]:
            title = section.partition("\n")[0]
            # What stands in brackets explains the commands.
            commands = re.findall(r"`(.+?)`", "".join(re.findall(r"^Rehearse: [^(\n]*", section, re.M)))
            if not commands:
                yield f"{title}: no line \"Rehearse: `COMMAND`\""
            yield from (f"{title}: {command} does not exist" for command in commands if not exists(command))
