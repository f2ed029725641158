"""Measures the dashboard's size, load time and responsiveness. Prints one JSON object per result."""

import http.client
import json
import re
import statistics
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from harness import Cluster, eventually, log, print_figure, running_cluster
from harness.browser import DESKTOP, chromium, log_in
from options import arguments
from playwright.sync_api import Browser, BrowserContext

# Three durable events per task: created, started and completed.
TASKS_PER_SECOND: float = 200 / 3

# Runs before the page's script. Records when a selector first matches and the frame with it has been drawn.
RECORD_READY: str = """
    new MutationObserver((_, observer) => {
      if (!document.querySelector(SELECTOR)) return;
      observer.disconnect();
      requestAnimationFrame(() => setTimeout(() => { window.readyAt = performance.now(); }));
    }).observe(document, { childList: true, subtree: true });
"""

# Counts the socket's events, and records the time between frames and between updates of the list.
RECORD_ACTIVITY: str = """
    window.activity = { events: 0, frames: [], updates: [] };
    window.WebSocket = class extends WebSocket {
      constructor(url) {
        super(url);
        this.addEventListener("message", ({ data }) => { if (data.startsWith('{"type":"event"')) activity.events++; });
      }
    };
    let [lastFrame, lastUpdate, firstRow] = [0, 0, ""];
    requestAnimationFrame(function frame(now) {
      activity.frames.push(now - lastFrame);
      lastFrame = now;
      const row = document.querySelector("tbody a")?.href;
      if (row !== firstRow) activity.updates.push(now - lastUpdate), lastUpdate = now, firstRow = row;
      requestAnimationFrame(frame);
    });
"""


def submit(cluster: Cluster, count: int, interval: float = 0) -> None:
    """Submits small tasks over one connection, at most one per interval."""
    connection = http.client.HTTPConnection("127.0.0.1", cluster.port)
    headers = {"Authorization": f"Bearer {cluster.key}", "Content-Type": "application/json"}
    start = time.monotonic()
    for number in range(count):
        time.sleep(max(0, start + number * interval - time.monotonic()))
        task = {"title": f"Notes {number}", "task_type": "notes", "parameters": {"code": "# TODO: test\n"}}
        connection.request(
            "POST", "/api/v1/tasks", json.dumps(task), headers | {"Prefer": "wait=30"} if not interval else headers
        )
        response = connection.getresponse()
        body = response.read()
        if response.status != 201:
            raise RuntimeError(f"a submission failed: {body.decode()}")


def store_tasks(cluster: Cluster, count: int) -> None:
    agent = {"name": "Notes", "prompt": "What is left?", "tools": ["markers"], "task_types": ["notes"]}
    cluster.api("POST", "/agents", agent)
    clients = 50
    with ThreadPoolExecutor(clients) as pool:
        list(pool.map(lambda _: submit(cluster, -(-count // clients)), range(clients)))
    eventually(lambda: cluster.api("GET", "/cluster")["tasks"]["unpersisted"] == 0, "PostgreSQL to store the tasks")
    print_figure("dashboard_stored_tasks", cluster.api("GET", "/tasks?limit=1")["total"], "tasks")


def script_size(cluster: Cluster) -> None:
    with urllib.request.urlopen(f"{cluster.url}/ui/") as response:
        paths = re.findall(r'<script[^>]* src="([^"]+)"', response.read().decode())
    size = 0
    for path in paths:
        with urllib.request.urlopen(
            urllib.request.Request(cluster.url + path, None, {"Accept-Encoding": "gzip"})
        ) as file:
            size += len(file.read())
    print_figure("dashboard_script_gzipped", size / 1000, "KB")


def logged_in(browser: Browser, cluster: Cluster) -> BrowserContext:
    """A new browser profile, with a session cookie and an empty cache."""
    first = browser.new_context()
    log_in(first.new_page(), f"{cluster.url}/ui/access")
    state = first.storage_state()
    first.close()
    return browser.new_context(storage_state=state, viewport=DESKTOP)


def load_times(browser: Browser, cluster: Cluster, rounds: int) -> None:
    pages = {
        "overview_usable": ("", ".stat a"),
        "overview_with_charts": ("", "canvas"),
        "task_list": ("tasks", "tbody a"),
    }
    for name, (path, selector) in pages.items():
        times: list[float] = []
        for _ in range(rounds):
            with logged_in(browser, cluster) as context:
                page = context.new_page()
                page.add_init_script(RECORD_READY.replace("SELECTOR", json.dumps(selector)))
                page.goto(f"{cluster.url}/ui/{path}")
                while not (ready := page.evaluate("window.readyAt")):
                    page.wait_for_timeout(500)
                times.append(ready)
        print_figure(f"dashboard_load_{name}", statistics.median(times), "ms")


def responsiveness(browser: Browser, cluster: Cluster, seconds: int) -> None:
    with logged_in(browser, cluster) as context:
        page = context.new_page()
        page.add_init_script(RECORD_ACTIVITY)
        page.goto(f"{cluster.url}/ui/tasks")
        page.locator("tbody a").first.wait_for()
        clients = 8
        arguments = (cluster, round(TASKS_PER_SECOND * (seconds + 2) / clients), clients / TASKS_PER_SECOND)
        threads = [threading.Thread(target=submit, args=arguments) for _ in range(clients)]
        for thread in threads:
            thread.start()
            time.sleep(1 / TASKS_PER_SECOND)
        time.sleep(1)
        page.evaluate("window.activity = { events: 0, frames: [], updates: [] }")
        time.sleep(seconds)
        activity = page.evaluate("window.activity")
        for thread in threads:
            thread.join()
    print_figure("dashboard_events", activity["events"] / seconds, "events/s")
    print_figure("dashboard_frame_interval_p99", statistics.quantiles(activity["frames"], n=100)[98], "ms")
    print_figure("dashboard_frame_interval_max", max(activity["frames"]), "ms")
    print_figure("dashboard_list_update_interval_p50", statistics.median(activity["updates"]), "ms")


def main() -> None:
    options = arguments("tasks", "seconds", "rounds").parse_args()
    with running_cluster(options.amas, None, options.port) as cluster, chromium() as browser:
        script_size(cluster)
        log(f"▸ running {options.tasks} tasks")
        store_tasks(cluster, options.tasks)
        load_times(browser, cluster, options.rounds)
        responsiveness(browser, cluster, options.seconds)


main()
