hypothesis: A result from a node that has lost its task is rejected.
# Each task waits two seconds for its model. A sudden delay makes a follower seem gone, so its tasks begin again elsewhere;
# its own results arrive while those second attempts still run. For that the others need free slots.
settings: {executor.slots: 256}
workload: {task_percent: 30}
method:
  - fault: provider
    provider: all
    behaviour: {latency_ms: 2000}
    quiet_seconds: 0
    during:
      - {fault: impair, targets: follower, delay_ms: 1400, seconds: 0.5, quiet_seconds: 5}
      - {fault: impair, targets: follower, delay_ms: 1400, seconds: 0.5, quiet_seconds: 5}
      - {fault: impair, targets: follower, delay_ms: 1400, seconds: 0.5, quiet_seconds: 5}
      - {fault: impair, targets: follower, delay_ms: 1400, seconds: 0.5}
checks: {max_failed_tasks: 0}
