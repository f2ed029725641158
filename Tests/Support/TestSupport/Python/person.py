"""Alice with a browser: opens an address, logs in wherever she is asked to, agrees to everything, and prints the address
at which another server wants her next.

usage: person.py URL
"""

import html
import re
import sys
from urllib.parse import urljoin, urlsplit

import httpx

ANSWERS = {
    "login": "alice", "username": "alice", "sub": "alice", "password": "correct horse battery", "answer": "accept",
}


def attributes(tag):
    return {name: html.unescape(value) for name, value in re.findall(r'([\w-]+)="([^"]*)"', tag)}


def fill(form):
    fields = [attributes(tag) for tag in re.findall(r"<(?:input|button)[^>]*>", form)]
    return {field["name"]: ANSWERS.get(field["name"], field.get("value", "")) for field in fields if "name" in field}


with httpx.Client(headers={"Accept": "text/html"}, timeout=60) as browser:
    reply = browser.get(sys.argv[1])
    for _ in range(20):
        if reply.has_redirect_location:
            target = urljoin(str(reply.url), reply.headers["location"])
            if urlsplit(target).port != reply.url.port:
                print(target)
                sys.exit()
            reply = browser.get(target)
            continue
        form = re.search(r"<form.*?</form>", reply.text, re.DOTALL)
        assert form, f"{reply.url} answers {reply.status_code}: {reply.text[:500]}"
        action = attributes(form[0].partition(">")[0]).get("action", "")
        reply = browser.post(urljoin(str(reply.url), action), data=fill(form[0]))
sys.exit("the identity provider asks without end")
