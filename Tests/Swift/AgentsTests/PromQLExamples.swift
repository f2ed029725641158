/// Expressions, good and bad; which are which says a real Prometheus.
enum PromQLExamples {
    static let all = good + bad

    private static let good = [
        "up", "up{job=\"a\",}", "sum by (job) (rate(x[5m]))", "sum(rate(x[5m])) by (job,)", "SUM(x) WITHOUT (a)",
        "a / on(job) group_left(team) b", "a * ignoring(code) group_right b", "a and on() b", "a unless b or c",
        "1 > bool 2",
        "-2 ^ 2", "--x", "x offset 5m", "x[5m] offset -1m", "max_over_time(rate(x[1m])[30m:1m])", "x[1h:]",
        "x @ 1609746000", "x @ end()", "x[1h] @ start() offset 1d", "topk(3, x)", "count_values(\"v\", x)",
        "label_replace(x, \"a\", \"$1\", \"b\", \"(.*)\")", "label_join(x, \"a\", \"-\")", "{job=\"x\"}", "{job!=\"\"}",
        "x{}",
        "0x1F", "1e3", ".5", "Inf", "-NaN", "\"text\"", "x{a!~\"b|c\"}", "x{a='b\\'c'}", "x{a=`b\\d`}", "time() - x",
        "round(x)",
        "round(x, 5)", "histogram_quantile(0.9, x)", "x == 1 or y", "job:x:rate5m > 1", "vector(1)", "hour()",
        "hour(x)",
        "x % 2", "x atan2 y", "quantile(0.5, x)", "1 + 2 * 3 ^ 2 ^ 1", "clamp(x, 0, 1)", "predict_linear(x[1h], 3600)",
        "x # comment", "rate(x[1h30m])", "sum", "count{a=\"b\"}", "scalar(x) + 1", "absent(x{a=\"b\"})", "x > bool 1",
        "x{a=~\"a\\\\.b\"}", "group(x)", "1 == bool 1", "\n x\n + \n y \n", "sum(x) > 0 and sum(y) > 0",
    ]

    private static let bad = [
        "up >", "sum(", "1 > 2", "rate(x)", "sum(x[5m])", "{}", "{a=\"\"}", "{a=~\".*\"}", "x{a=b}", "x{a=\"b\"",
        "x[5 minutes]",
        "foo(x)", "x{a=~\"a\\.b\"}", "1 and 2", "x + bool y", "x and on(a) group_left y", "x[5m][5m]", "x[1h:][1h:]",
        "rate(x[5m])[5m]",
        "topk(x)", "topk(\"a\", x)", "sum(x) by", "clamp(x)", "round(x, 1, 2)", "x y", "(x", "x)", "\"a\" + 1",
        "x[5m] + 1",
        "-\"a\"", "absent(x[5m])", "on(a) x", "x on(a) y", "x[5m", "x{a==\"b\"}", "x[1m1h]", "x + on(a) 1", "x ^^ 2",
        "*x", "x = 1",
        "sum by job (x)", "x{a=~\"(?!b)\"}", "1 or x", "\"open", "x offset", "x[]", "histogram_quantile(x, 0.9)", "5x",
        "x ! y",
        "time(1)", "label_join(x, \"a\")", "x == bool", "a b c",
    ]
}
