"""A company's website, which also receives completion webhooks."""

from .server import Mock, Request, Response, route

PAGE = """<!doctype html><html lang="en"><title>Initech</title><h1>Initech</h1>
<p>Initech is a company that makes and sells staplers. Its products serve customers in banking.</p></html>"""


class Site(Mock):
    @route("GET", "/(.*)")
    def page(self, request: Request, path: str) -> Response:
        return Response(404) if path else Response(200, PAGE, {"Content-Type": "text/html"})

    @route("POST", "/callback")
    def callback(self, request: Request) -> Response:
        return Response(204)
