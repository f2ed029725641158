"""The databases of the tests, which cluster/lib/postgres.sh copies from a template."""

import pytest
from harness import PROJECT, Failure, execute, free_port_range


@pytest.fixture
def start_database(tmp_path):
    directories = []

    def run(directory, commands):
        script = f'. ./common.sh && . ./postgres.sh && project=$1 && use_data "$2" && {commands}'
        execute("bash", "-c", script, "test", tmp_path, directory, cwd=PROJECT / "cluster/lib")

    def start(password):
        directory = tmp_path / password
        directory.mkdir()
        directories.append(directory)
        (directory / "pg.password").write_text(password)
        port = free_port_range()
        run(directory, f'start_postgres {port} "$data/pg.password"')
        return port

    yield start
    for directory in directories:
        run(directory, "stop_postgres && purge_postgres")


def query(port, password, statement):
    return execute("psql", "-XAtq", "-c", statement, f"postgresql://amas:{password}@127.0.0.1:{port}/postgres").strip()


def test_a_copied_database_is_empty_and_has_its_own_password(start_database):
    first = start_database("first")
    query(first, "first", "CREATE TABLE sample ()")
    second = start_database("second")

    identifier = "SELECT system_identifier FROM pg_control_system()"
    assert query(second, "second", identifier) == query(first, "first", identifier)
    assert query(second, "second", "SELECT to_regclass('sample') IS NULL") == "t"
    with pytest.raises(Failure, match="password authentication failed"):
        query(second, "first", "SELECT 1")
