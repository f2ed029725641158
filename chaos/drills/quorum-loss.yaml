hypothesis: A leader without a majority acknowledges nothing, and no data is lost when the other nodes return.
method:
  - {fault: kill, targets: majority, seconds: 4, expect: no_writes}
  - {fault: pause, targets: majority, seconds: 4, expect: no_writes}
