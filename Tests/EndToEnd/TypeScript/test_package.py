"""The packed file works outside the checkout: in the project of `amas new`, in a bundle, and in the manual."""

import json
import os
import re
import shutil
import signal
import subprocess
import tarfile
import tomllib
from pathlib import Path

import amas
import pytest
from harness import PROJECT, eventually, execute, running_server, typescript

TIMEOUT = 120
EXAMPLE = PROJECT / "docs/examples/worker.ts"

pytestmark = pytest.mark.skipif(not typescript.NODE, reason=typescript.MISSING)


@pytest.fixture(scope="module")
def archive(tmp_path_factory):
    return typescript.pack(tmp_path_factory.mktemp("archive"))


@pytest.fixture(scope="module")
def installed(archive, tmp_path_factory):
    home = tmp_path_factory.mktemp("home")
    execute(os.environ["TEST_AMAS"], "new", "My-Greeter", "--language", "typescript", cwd=home)
    directory = home / "My-Greeter"
    # npm would look the name up in its registry.
    assert "amas" not in (directory / "package.json").read_text()
    path = f"{Path(typescript.OLDEST_NODE).parent}:{os.environ['PATH']}"
    execute("npm", "install", "--offline", archive, cwd=directory, env=os.environ | {"HOME": str(home), "PATH": path})
    return directory


@pytest.fixture
def project(installed, tmp_path):
    return shutil.copytree(installed, tmp_path / "project")


@pytest.fixture
def client(dev_node):
    with amas.Client(dev_node.url, dev_node.key) as client:
        yield client


def running_worker(dev_node, agent, *command):
    return running_server(command, lambda: dev_node.api("GET", f"/agents/{agent}"), env=dev_node.environment)


def await_approval(dev_node, task):
    path = f"/tasks/{task.id}/progress"
    eventually(lambda: any(step.get("open_approvals") for step in dev_node.api("GET", path)["steps"]), "an approval")


def code_blocks(page):
    """Returns the page's TypeScript blocks by their line numbers."""
    text = page.read_text()
    matches = re.finditer(r"^```ts\n(.*?)^```", text, re.DOTALL | re.MULTILINE)
    return {text.count("\n", 0, match.start()) + 1: match[1] for match in matches}


def test_the_archive_has_the_version_of_the_python_package_and_no_dependency(archive):
    with tarfile.open(archive) as files:
        manifest = json.load(files.extractfile("package/package.json"))
    version = tomllib.loads((PROJECT / "Sources/Python/pyproject.toml").read_text())["project"]["version"]
    assert (archive.name, manifest["version"]) == (f"amas-{version}.tgz", version)
    assert not {"dependencies", "peerDependencies", "optionalDependencies", "scripts"} & manifest.keys()


def test_a_new_project_compiles_and_runs_on_the_oldest_node(project, dev_node, client, tmp_path):
    typescript.tsc(project)
    assert "pass 1" in execute(typescript.OLDEST_NODE, project / "dist/agent.test.js", env={}, timeout=TIMEOUT)
    (tmp_path / "current").symlink_to(project)
    with running_worker(dev_node, "my_greeter", typescript.OLDEST_NODE, tmp_path / "current/dist/agent.js"):
        assert client.run("my_greeter", {"name": "Ada"}, timeout=TIMEOUT).data.endswith(", Ada!")


def test_the_declarations_and_the_manual_have_no_type_errors(project):
    for page in [PROJECT / "README.md", *PROJECT.glob("docs/*.md"), *PROJECT.glob("docs/reference/*.md")]:
        for line, code in code_blocks(page).items():
            # The global Worker is the browser's.
            header = "" if 'from "amas"' in code else 'import { Worker } from "amas";'
            (project / f"{page.parent.name}-{page.name}-{line}.ts").write_text(header + "\n" * line + code)
    shutil.copy(Path(__file__).with_name("manual.d.ts"), project)
    shutil.copy(PROJECT / "cluster/benchmarks/workers/with-amas.ts", project)
    # skipLibCheck would hide an error in the package, such as a reference to a stripped internal type.
    typescript.tsc(project, "--noEmit", "--skipLibCheck", "false", "--skipDefaultLibCheck")


def test_the_readme_and_the_skill_stand_alone_and_their_code_runs(project):
    for name in "README", "SKILL":
        page = project / f"node_modules/amas/{name}.md"
        assert not re.search(r"\]\((?!https://)", page.read_text())
        (project / f"{name}.ts").write_text("\n".join(code_blocks(page).values()))
    typescript.tsc(project)
    for name in "README", "SKILL":
        assert "pass 1" in execute(typescript.OLDEST_NODE, project / f"dist/{name}.js", env={}, timeout=TIMEOUT)


def test_each_public_declaration_has_a_doc_comment_with_its_arguments():
    command = typescript.command(Path(__file__).with_name("programs") / "doc-comments.ts")
    found = json.loads(execute(*command, os.environ["TEST_TSC"], typescript.PACKAGE, timeout=TIMEOUT))
    assert found["declarations"] > 400
    assert not found["omissions"], "\n".join(found["omissions"])


def test_the_browser_declarations_need_no_types_of_node(project):
    (project / "page.ts").write_text('export * from "amas/browser";')
    options = {"strict": True, "target": "es2022", "module": "preserve", "types": [], "skipDefaultLibCheck": True}
    (project / "tsconfig.json").write_text(json.dumps({"compilerOptions": options, "files": ["page.ts"]}))
    typescript.tsc(project, "--noEmit")
    execute(typescript.ESBUILD, "page.ts", "--bundle", "--platform=browser", cwd=project)


def test_the_example_of_the_manual_runs(project, dev_node, client):
    assert EXAMPLE.read_text().endswith(next(iter(code_blocks(PROJECT / "docs/workers.md").values())))
    with running_worker(dev_node, "refund", typescript.NODE, shutil.copy(EXAMPLE, project)):
        task = client.submit("refund", {"order": "A-17", "prices": [1200, 350]})
        await_approval(dev_node, task)
        client.approve(task.id)
        assert client.wait(task.id, timeout=TIMEOUT).data.startswith("refunded 1550 cents for A-17")


def test_the_agent_of_the_tutorial_streams_the_reply_of_a_model(project, dev_node, client):
    (code,) = [text for text in code_blocks(PROJECT / "docs/tutorial-typescript.md").values() if "// agent.ts" in text]
    (project / "agent.ts").write_text(code.replace('"refund"', '"tutorial"'))
    with running_worker(dev_node, "tutorial", typescript.NODE, project / "agent.ts"):
        task = client.submit("tutorial", {"order": "A-17"})
        await_approval(dev_node, task)
        client.cancel(task.id)
        assert len(client.stream(task.id).values()) > 1


BLOCKING_WORKER = """
import { Worker } from "amas";

const worker = new Worker("NAME");
worker.agent("NAME", async (ctx) => {
  await ctx.step("block", () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000));
  return ctx.attempt;
});
worker.run();
"""


@pytest.mark.parametrize(("module_format", "suffix"), [("esm", "mjs"), ("cjs", "cjs")])
def test_a_minified_bundle_keeps_its_lease_while_it_blocks(project, dev_node, client, tmp_path, module_format, suffix):
    """That needs the heartbeat thread, whose code a bundler could leave out or rewrite."""
    name, bundle = f"bundle_{module_format}", tmp_path / f"bundle.{suffix}"
    (project / "agent.ts").write_text(BLOCKING_WORKER.replace("NAME", name))
    options = ["--bundle", "--minify", "--keep-names", "--platform=node", f"--format={module_format}"]
    execute(typescript.ESBUILD, "agent.ts", *options, f"--outfile={bundle}", cwd=project)
    shutil.rmtree(project)
    with running_worker(dev_node, name, typescript.OLDEST_NODE, bundle):
        assert client.run(name, {}, timeout=TIMEOUT).data == 1


THROWING_LISTENER = """
import { Worker } from "amas";

const worker = new Worker("listener");
worker.agent("listener", (ctx) => {
  ctx.signal.addEventListener("abort", () => Promise.reject(new Error("cannot release the connection")));
  return process.pid;
});
await worker.run();
"""


def test_the_error_of_a_listener_does_not_stop_the_worker(project, dev_node, client):
    program = project / "listener.mjs"
    program.write_text(THROWING_LISTENER)
    with running_worker(dev_node, "listener", typescript.NODE, program):
        assert len({client.run("listener", {}, timeout=TIMEOUT).data for _ in range(3)}) == 1


SECOND_COPY = """
import { Worker } from "amas";
import { Environment } from "amas/testing";
import * as other from "./other.mjs";

const worker = new Worker("copies", { logger: null });
worker.agent("copies", (ctx) =>
  ctx.step("refuse", () => Promise.reject(new other.NonRetryableError(`attempt ${other.current().attempt}`))),
);
console.log((await new Environment(worker).submit("copies")).error);
"""


def test_a_minified_second_copy_shares_the_errors_and_the_context(project):
    (project / "other.ts").write_text('export * from "amas";')
    options = ["--bundle", "--minify", "--platform=node", "--format=esm", "--outfile=other.mjs"]
    execute(typescript.ESBUILD, "other.ts", *options, cwd=project)
    (project / "copies.mjs").write_text(SECOND_COPY)
    assert execute(typescript.NODE, project / "copies.mjs", timeout=TIMEOUT).strip() == "attempt 1"


FILE_OF_A_SECOND_COPY = """
import { File } from "amas";
import { Environment } from "amas/testing";
import * as other from "./other.mjs";

const foreign = await new other.Environment().createFile(new Blob(["text"]));
const env = new Environment().add("copies", async (ctx) => {
  const kept = await ctx.step("keep", () => foreign);
  return [foreign instanceof File, kept instanceof other.File, kept.url === foreign.url];
});
console.log(String(await (await env.submit("copies")).result()));
"""


def test_a_minified_second_copy_shares_its_files(project):
    (project / "other.ts").write_text('export * from "amas"; export { Environment } from "amas/testing";')
    options = ["--bundle", "--minify", "--platform=node", "--format=esm", "--outfile=other.mjs"]
    execute(typescript.ESBUILD, "other.ts", *options, cwd=project)
    (project / "copies.mjs").write_text(FILE_OF_A_SECOND_COPY)
    assert execute(typescript.NODE, project / "copies.mjs", timeout=TIMEOUT).strip() == "true,true,true"


EDGE_FUNCTION = """
import { Client } from "amas/client";

const client = new Client({ url: process.argv[2], token: process.env.KEY });
const task = await client.submit("echo", {}, { traceparent: `00-${"a".repeat(32)}-${"b".repeat(16)}-01` });
console.log((await client.wait(task.id)).status);
"""


def test_the_client_needs_no_module_of_node(project, dev_node):
    (project / "edge.ts").write_text(EDGE_FUNCTION)
    options = ["--bundle", "--platform=neutral", "--outfile=edge.mjs"]
    execute(typescript.ESBUILD, "edge.ts", *options, cwd=project)
    assert "import.meta" not in (project / "edge.mjs").read_text()
    output = execute(typescript.OLDEST_NODE, project / "edge.mjs", dev_node.url, env={"KEY": dev_node.key})
    assert output.strip() == "completed"


WEB_SERVER = """
import { createServer } from "node:http";
import { Worker } from "amas";

createServer().listen(0, "127.0.0.1");
new Worker("embedded").agent("embedded", () => "served").run();
"""


def test_a_web_server_with_a_worker_ends_on_sigterm(project, dev_node):
    (project / "server.mjs").write_text(WEB_SERVER)
    with subprocess.Popen([typescript.NODE, project / "server.mjs"], env=dev_node.environment) as process:
        try:
            eventually(lambda: dev_node.send("GET", "/api/v1/agents/embedded").status == 200, "the worker")
            process.terminate()
            assert process.wait(TIMEOUT) == -signal.SIGTERM
        finally:
            process.kill()
