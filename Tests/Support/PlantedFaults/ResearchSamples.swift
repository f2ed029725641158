public import LoopbackServer

/// Pages of a small library and answers of public searches.
public enum ResearchSamples {
    /// A library of three pages, each among menus, advertisements and scripts that speak of the same things.
    public static func library() throws -> LoopbackServer {
        try LoopbackServer { connection, request in
            if let content = pages[request.target] {
                try connection.respond(
                    200, headers: ["Content-Type: text/html; charset=utf-8"], page(content))
            } else if request.target == "/app" {
                try connection.respond(
                    200, headers: ["Content-Type: text/html"], "<div id=app></div><script>start()</script>")
            } else {
                try connection.respond(
                    404, headers: ["Content-Type: text/html"], "<p>There is no such page in this library.</p>")
            }
            return .keep
        }
    }

    /// The page around a text: each of its parts speaks of the topics, and none of it is content.
    public static func page(_ content: String) -> String {
        """
        <!doctype html><html><head><title>The small library</title><script>track("tide bread gauge")</script>
        <style>.tide { color: blue }</style></head><body class="has-sidebar">
        <header role="banner"><a href="/">Home</a></header>
        <nav><ul><li><a href="/tides">Tides</a><li><a href="/bread">Book a bread course: ovens, dough, sourdough, salt</a></ul></nav>
        <div class="content has-sidebar">\(content)
        <p><a href="/fundy">Book a tour to the Bay of Fundy, where the tide range is highest</a></p></div>
        <div class="sidebar-right">Book now: how wide is the track gauge of your model railway? The gauge is shown in the shop.</div>
        <footer>Book lovers, write to us about tides, bread and railways.</footer></body></html>
        """
    }

    public static let pages = [
        "/tides": """
        <h1>Tides</h1>
        <p>Most coasts see two high waters a day, because the Earth turns under two bulges of water. The Moon raises the greater part of them.</p>
        <h2>Spring and neap</h2>
        <p>At new and full moon the pulls of Sun and Moon add up, and a spring tide follows. At the quarter moons they work against each other, which makes a neap tide.</p>
        <h2>Fundy</h2>
        <p>In the Bay of Fundy the range can pass sixteen metres. The bay is just so long that the water swings in time with the Moon.</p>
        <h2>Prediction</h2>
        <p>Harbours add up dozens of regular waves to predict the water level for years ahead. Kelvin built a machine of pulleys for this sum in 1872.</p>
        """,
        "/bread": """
        <h1>Bread</h1>
        <p>A plain loaf needs flour, water, salt and something that makes it rise.</p>
        <h2>Sourdough</h2>
        <p>Sourdough rises by wild yeast and bacteria that live in the starter. The acid of the bacteria keeps the loaf fresh for days.</p>
        <h2>Salt</h2>
        <p>Bakers take two parts of salt to a hundred parts of flour. Without it the dough is sticky and the crumb tastes flat.</p>
        <h2>Baking</h2>
        <p>The oven starts at 240 degrees and falls to 200 after ten minutes. Steam in the first minutes keeps the crust soft, so that the loaf can grow.</p>
        """,
        "/gauge": """
        <h1>Track gauge</h1>
        <p>The gauge of a railway is the distance between the inner faces of its rails. Standard gauge measures 1,435 millimetres.</p>
        <h2>Narrow gauge</h2>
        <p>Narrow lines follow tight curves and cost less to build in mountains. They carry less, and more slowly.</p>
        <h2>Breaks of gauge</h2>
        <p>Where two gauges meet, goods are loaded over or the wagons get other wheels. Spanish Talgo trains change the width of their axles while they roll.</p>
        """,
    ]

    /// With the page and the passage of the answer.
    public static let questions: [(question: String, page: String, passage: Int)] = [
        ("Why are there two high waters a day?", "/tides", 1), ("What makes a neap tide?", "/tides", 2),
        ("What is the range in the Bay of Fundy?", "/tides", 3), ("Who built a machine with pulleys?", "/tides", 4),
        ("How long does sourdough stay fresh?", "/bread", 2), ("How much salt do bakers take?", "/bread", 3),
        ("Why is there steam in the oven?", "/bread", 4), ("How wide is standard gauge in millimetres?", "/gauge", 1),
        ("Why build narrow lines in mountains?", "/gauge", 2), ("Which trains change their axles?", "/gauge", 3),
    ]

    /// By path.
    public static let answers = [
        "/api/query": """
        <?xml version="1.0" encoding="UTF-8"?>
        <feed xmlns="http://www.w3.org/2005/Atom"><title>ArXiv Query</title>
          <entry><id>http://arxiv.org/abs/2401.00001v1</id><published>2024-01-02T00:00:00Z</published>
            <title>Fair Rate Limiting
              at the Edge</title>
            <summary>  We compare rate limiters that run on many nodes &amp; share one budget. A token bucket for each node wastes a third of it.
            </summary><author><name>A. Example</name></author></entry>
        </feed>
        """,
        "/search/repositories": """
        {"total_count": 1, "items": [{"full_name": "example/limiter", "html_url": "https://github.com/example/limiter",
          "description": "A rate limiter with sliding windows for busy gateways", "stargazers_count": 1234, "archived": true}]}
        """,
        "/-/v1/search": """
        {"objects": [{"package": {"name": "rate-gate", "version": "2.1.0", "description": "Limits the rate of calls to a function",
          "links": {"npm": "https://www.npmjs.com/package/rate-gate"}}, "score": {"final": 0.5}}], "total": 1}
        """,
        "/api/v1/crates": """
        {"crates": [{"name": "governor-like", "description": null, "downloads": 98765}], "meta": {"total": 1}}
        """,
    ]
}
