hypothesis: However the first provider fails, the next one responds.
# The breaker closes again between the steps.
settings: {breaker.first_wait_seconds: 1, breaker.longest_wait_seconds: 1, breaker.probe_seconds: 2}
workload: {chat_percent: 30, timeout_seconds: 120}
method:
  - {fault: provider, behaviour: {faults: [{kind: status, status: 500}]}}
  - {fault: provider, behaviour: {faults: [{kind: status, status: 429, retry_after: "1"}]}}
  - {fault: provider, behaviour: {faults: [{kind: reset}]}}
  - {fault: provider, behaviour: {faults: [{kind: cut}]}}
  - {fault: provider, behaviour: {faults: [{kind: malformed}]}}
  - {fault: provider, behaviour: {faults: [{kind: huge}]}}
  - {fault: provider, behaviour: {faults: [{kind: content_type}]}}
  - {fault: provider, behaviour: {faults: [{kind: in_band}]}}
  - {fault: provider, behaviour: {faults: [{kind: empty}]}}
  - {fault: provider, behaviour: {faults: [{kind: hang}]}}
  - {fault: provider, behaviour: {faults: [{kind: slow}]}}
  - {fault: provider, behaviour: {faults: [{kind: stall}]}}
checks: {max_failed_requests: 0, max_failed_tasks: 0}
