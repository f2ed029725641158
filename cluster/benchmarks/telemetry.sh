# CPU time of a counter, a histogram, a scrape and a span.

products="amas-bench"
seconds=${seconds:-1}

measure() { "$bench" telemetry --seconds "$seconds" --rounds "$rounds"; }
