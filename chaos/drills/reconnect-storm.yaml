hypothesis: WebSocket clients that all reconnect at once cause no failed request, even while a node fails.
method:
  - fault: reconnect_storm
    clients: 300
    seconds: 10
    during:
      - {fault: kill, targets: one}
checks: {min_availability_percent: 99.9}
