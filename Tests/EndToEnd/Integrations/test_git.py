"""Repositories that differ from the usual one."""

import shutil

from repository import NEW_FLAW

POINTER = f"version https://git-lfs.github.com/spec/v1\noid sha256:{'4d' * 32}\nsize 73400320\n"


def report(amas, target, **fields):
    return amas.task(amas.submit("Read", target=target, max_attempts=1, **fields))["output"]


def failure(amas, target, **fields):
    return repr(amas.task(amas.submit("Read", target=target, max_attempts=1, **fields), "failed")["error_details"])


def test_an_lfs_pointer_is_not_analysed_as_its_file(amas, repository, tmp_path):
    repository.commit({"sales.csv": POINTER})
    assert "1 Git LFS file" in failure(amas, repository.target, task_type="data_analysis")
    repository.commit({"costs.csv": "month,cost\n1,20\n2,30\n", "disguised.sh": POINTER + "echo hello\n"})
    for target in (repository.target, amas.upload(repository.directory)):
        text = report(amas, target, task_type="data_analysis")
        assert "1 Git LFS file" in text and "git-lfs.github.com" not in text
    assert "LFS pointer" in failure(amas, amas.upload(tmp_path / "sales.csv", POINTER), task_type="data_analysis")


def test_a_sha256_repository_is_read(amas, repository):
    shutil.rmtree(repository.directory / ".git")
    repository.git("init", "--object-format=sha256")
    commit = repository.commit({"app.py": NEW_FLAW})
    for ref in ("", f"#{commit}"):
        assert "app.py" in report(amas, repository.target + ref)


def test_a_url_may_repeat_its_organization_as_the_user(amas, repository):
    commit = repository.commit({"app.py": NEW_FLAW})
    assert commit in report(amas, repository.target.replace("//", "//acme@"))
    for user in ("token", "acme:password"):
        body = {"title": "Read", "task_type": "code_analysis", "target": repository.target.replace("//", f"//{user}@")}
        assert amas.request("POST", "/tasks", body).status == 422


def test_a_merge_base_is_found_beyond_the_usual_depth(amas, repository):
    tip = fork = repository.commit({"app.py": NEW_FLAW})
    for _ in range(105):
        tip = repository.git("commit-tree", "HEAD^{tree}", "-p", tip, "-m", "Move on")
    repository.git("branch", "ahead", tip)
    repository.git("branch", "unrelated", repository.git("commit-tree", "HEAD^{tree}", "-m", "Start again"))
    repository.commit({"other.py": NEW_FLAW})
    assert fork in report(amas, f"{repository.target}#ahead...main")
    assert "no common ancestor" in failure(amas, f"{repository.target}#unrelated...main")
    for ref in ("main...", "main...-x", "a...b...c", "a..b"):
        body = {"title": "Read", "task_type": "code_analysis", "target": f"{repository.target}#{ref}"}
        assert amas.request("POST", "/tasks", body).status == 422
