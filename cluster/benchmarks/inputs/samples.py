"""Generates the inputs of the benchmark. Each function returns the number of rows, requests or files."""

import random
from collections.abc import Callable
from pathlib import Path

# Values are drawn from pools of different prime sizes, which is fast and does not repeat a line.
LARGE_POOL, SMALL_POOL = 100_003, 9_973
REGIONS = ["north", "south", "east", "west", "central"]
ROUTES = ["GET /orders/{}", "GET /products/{}/reviews?page=2", "POST /checkout", "GET /search?q={}", "GET /health"]
AGENTS = ["Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0", "curl/8.5.0", "shop-app/4.2"]


def write_lines(path: Path, size: int, header: str, line: Callable[[int], str]) -> int:
    count = 0
    with path.open("w") as file:
        written = file.write(header)
        while written < size:
            written += file.write("".join(map(line, range(count, count + 1_000))))
            count += 1_000
    return count


def write_table(path: Path, size: int) -> int:
    """Orders with a unique key, a timestamp, three numbers, a category, a flag and quoted text."""
    rng = random.Random(1)
    amounts = [f"{rng.lognormvariate(4, 0.8):.2f},{rng.gauss(20, 4):.3f}" for _ in range(LARGE_POOL)]
    details = [
        f"{rng.randint(1, 12)},{rng.choice(REGIONS)},{rng.choice(['true', 'false', ''])},"
        f'"Customer {number}, {rng.randint(1, 200)} High Street"'
        for number in range(SMALL_POOL)
    ]

    def line(row: int) -> str:
        day = f"2025-{row // 28 % 12 + 1:02}-{row % 28 + 1:02}"
        time = f"{row // 3_600 % 24:02}:{row // 60 % 60:02}:{row % 60:02}"
        return f"A-{row:09},{day} {time},{amounts[row % LARGE_POOL]},{details[row % SMALL_POOL]}\n"

    return write_lines(path, size, "order_id,ordered_at,amount,weight,items,region,is_gift,address\n", line)


def write_log(path: Path, size: int) -> int:
    """nginx's combined format followed by $request_time, at 100 requests a second."""
    rng = random.Random(2)
    requests = [
        f'"{rng.choice(ROUTES).format(number)} HTTP/1.1" {502 if rng.random() < 0.005 else 200} '
        f'{rng.randint(200, 90_000)} "-" "{rng.choice(AGENTS)}" {rng.lognormvariate(-3, 1):.3f}'
        for number in range(LARGE_POOL)
    ]

    def line(number: int) -> str:
        second = number // 100
        time = (
            f"{second // 86_400 % 28 + 1:02}/Mar/2026:{second // 3_600 % 24:02}:{second // 60 % 60:02}:{second % 60:02}"
        )
        return f"192.0.2.{number % 250} - - [{time} +0000] {requests[number % LARGE_POOL]}\n"

    return write_lines(path, size, "", line)


def write_repository(path: Path, files: int) -> int:
    """Python modules of about 2 KB, 100 in each directory."""
    rng = random.Random(3)
    statements = [
        "    total += len(items) * {0}\n",
        "    if limit > {0}:\n        total -= limit\n",
        "    for item in items[:{0}]:\n        total += item.weight\n",
        '    names = [item.name for item in items if item.kind == "kind{0}"]\n',
        "    while total > {0}:\n        total //= 2\n",
    ]
    for number in range(files):
        directory = path / f"service{number // 10_000}" / f"package{number // 100}"
        directory.mkdir(parents=True, exist_ok=True)
        functions = (
            f"def step_{number}_{index}(items, limit):\n    total = 0\n"
            + "".join(statement.format(rng.randrange(10_000)) for statement in rng.choices(statements, k=5))
            + "    return total\n"
            for index in range(6)
        )
        (directory / f"module{number}.py").write_text("\n\n".join(functions))
    return files
