/// Expositions, good and bad; which are which says a real Prometheus, to which each is a target of its own.
/// Prometheus 2 takes labels without a comma between them, and 3 does not; they are not among these.
enum ExpositionExamples {
    static let text = [
        "a 1\n", "a 1", "a{b=\"c\"} 1\n", "a{b=\"c\",} 1 \n", "  a 1\n", "\ta\t1\n", "a  1\n", "a 1 1700000000000\n",
        "\n\na 1\n\n",
        "#comment\na 1\n", "# a b\na 1\n", "a NaN\n", "a +Inf\n", "a inf\n", "a -1.5e-3\n", "a .5\n",
        "a { b = \"c\" , } 1\n",
        "a{b=\"\\\\ \\\" \\n\"} 1\n", "a{b=\"\\x\"} 1\n", "# TYPE a counter\na 1\n", "# HELP a\na 1\n",
        "# HELP a x \\n y\na 1\n",
        "a{} 1\n", "a{b=\"c\"}1\n", "a:b 1\n", "a{b=\"\"} 1\n", "# TYPE a untyped\na 1\n", "a 1\n# TYPE a gauge\n",
        "a 1\na 2\n",
        "a 1\nb 1\na{c=\"d\"} 1\n", "a{b=\"{,}\"} 1\n", "a 0x1p3\n", "a 0x10\n", "a 1_000\n", "# TYPE a number\na 1\n",
        "# TYPE a\na 1\n",
        "# HELP\na 1\n", "# TYPE\na 1\n", "# HELP \na 1\n", " # TYPE a x\na 1\n", "a 1\n \n", " # HELP a x\na 1\n",
        "#HELP a x\na 1\n",
        "# TYPE a counter \na 1\n", "a{b=\"c\",b=\"d\"} 1\n", "a 1 1.5\n", "a 1 2 3\n", "{} 1\n", "a{1b=\"c\"} 1\n",
        "a 1\r\n",
        "a{b:c=\"d\"} 1\n",
        "1a 1\n", "a.b 1\n", "a\n", "a b\n", "a{b} 1\n", "a{b=c} 1\n", "a{b=\"c} 1\n", "a 1 # x\n", "a{b='c'} 1\n",
        "a{b=\"c\"\n", "a{,} 1\n", "a{b=\"c\",,d=\"e\"} 1\n", "a 1,5\n", "# TYPE a info\na 1\n",
    ]

    static let openMetrics = [
        "a 1\n# EOF\n", "a 1\n# EOF", "# TYPE a counter\n# HELP a x\na_total 1\n# EOF\n",
        "a 1.0 1700000000.123\n# EOF\n",
        "# TYPE a_seconds gauge\n# UNIT a_seconds seconds\na_seconds 1\n# EOF\n", "a_total 1 # {b=\"c\"} 0.5\n# EOF\n",
        "# TYPE a histogram\na_bucket{le=\"+Inf\"} 1 # {b=\"c\"} 0.5 1700000000.1\na_count 1\n# EOF\n",
        "# TYPE a unknown\na 1\n# EOF\n",
        "# TYPE a info\na_info{b=\"c\"} 1\n# EOF\n", "# TYPE a stateset\na{a=\"c\"} 1\n# EOF\n",
        "a{b=\"c\"} 1 # {} 1\n# EOF\n",
        "# EOF\n", "a 1\n", "a  1\n# EOF\n", "a 1\n\n# EOF\n", "a 1\n# EOF\nb 1\n", "# hello\n# EOF\n",
        "# TYPE a untyped\na 1\n# EOF\n",
        "# UNIT a seconds\na 1\n# EOF\n", " a 1\n# EOF\n", "a 1 \n# EOF\n", "a{b=\"c\"} 1 # {b=\"c\"}\n# EOF\n",
        "a x\n# EOF\n",
        "a 1 y\n# EOF\n", "a{b=\"c} 1\n# EOF\n", "#HELP a x\na 1\n# EOF\n", "a{b=\"c\",} 1\n# EOF\n",
        "a{ b=\"c\"} 1\n# EOF\n",
        "a 1 # {b=\"c\"} 1\n# EOF\n", "# TYPE a counter\na 1\n# EOF\n", "a{b=\"c\"}1\n# EOF\n", "# EOF\n\n",
    ]
}
