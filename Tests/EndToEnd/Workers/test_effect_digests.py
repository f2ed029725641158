"""Which edits of a program change the digest of an effect. The second copy has another directory and credential."""

import os
import subprocess
import sys

import amas
import pytest

PROGRAM = {
    "main.py": """
import amas, shop.billing
from amas._digests.program import code_digest
from shop.mail import Mailer, Service, configure
PROMPT = "Be kind."
worker = amas.Worker("shop", version="one", url="http://127.0.0.1:9")
def lookup(): return "late"
@worker.agent(prompt="Be exact.")
def support(ctx):
    configure("CAD")
    ctx.step("mail", Mailer("sales@example.org").send, "Hello")
    return PROMPT + lookup() + "Thanks"
def main():
    mailer = Mailer("help@example.org")
    service = Service(mailer)
    configure("EUR")
    shop.billing.rates["GBP"] = 0.8
    print(code_digest(lambda: service.pay(shop.billing.total(1))), code_digest(__import__("inhouse").refund))
main()
""",
    "shop/mail.py": """
import os
from math import floor as rounded
from pathlib import Path
KEY, TEMPLATES = os.environ["KEY"], Path(__file__).parent
currency = None
def configure(name):
    global currency
    currency = name.upper()
class Base:
    retries = 11
class Mailer(Base):
    def __init__(self, sender): self.sender = sender
    @property
    def footer(self): return "Regards"
    def send(self, text):
        "Sends it."
        from .letters import letter
        import postman
        return letter(text) + self.footer + KEY
class Service:
    def __init__(self, mailer): self.mailer = mailer
    def pay(self, cents): self.mailer.send(f"{rounded(cents)} {currency} {TEMPLATES}")  # A comment.
def unused(): return "nothing"
""",
    "shop/letters.py": "def letter(text): return 'Dear ' + text",
    "shop/billing.py": """
rates = {"USD": 22}
rates.update(CHF=33)
fees = {}
def fee(function): fees[function.__name__] = function
@fee
def card(): return 44
def total(cents): return cents * rates["USD"] + fees["card"]()
""",
    "site-packages/inhouse.py": "def refund(): pass",
    "site-packages/inhouse-1.dist-info/METADATA": "Name: inhouse\nVersion: 1\n",
    "site-packages/inhouse-1.dist-info/direct_url.json": '{"url": "file:///checkout", "dir_info": {}}',
    "site-packages/inhouse-1.dist-info/RECORD": "inhouse.py,sha256=66,18\n",
    "site-packages/postman.py": "",
    "site-packages/postman-1.dist-info/METADATA": "Name: postman\nVersion: 55\n",
}


def digest_after(root, old="", new=""):
    assert sum(text.count(old) for text in PROGRAM.values()) == 1 or not old
    for name, text in PROGRAM.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text.replace(old, new))
    paths = os.pathsep.join([str(root / "site-packages"), os.path.dirname(amas.__path__[0])])
    return subprocess.check_output(
        [sys.executable, "-B", root / "main.py"], env={"KEY": root.name, "PYTHONPATH": paths}
    )


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    return digest_after(tmp_path_factory.mktemp("production"))


@pytest.mark.parametrize(
    "old", ["help", "sales", "CAD", "EUR", "0.8", "11", "Regards", "Dear", "22", "33", "44", "55", "66"]
)
def test_what_an_effect_may_use_changes_it(original, tmp_path, old):
    assert digest_after(tmp_path, old, f"{old}9") != original


def test_an_import_changes_it(original, tmp_path):
    assert digest_after(tmp_path, "floor", "ceil") != original


@pytest.mark.parametrize("old", ["kind", '"one', "exact", '"late', "Thanks", "Sends", "comment", "nothing", "checkout"])
def test_the_agent_its_options_and_unrelated_code_do_not(original, tmp_path, old):
    assert digest_after(tmp_path, old, f"{old}9") == original
