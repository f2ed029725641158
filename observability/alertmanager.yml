# Replace the two webhooks with your pager and your ticket system.
route:
  receiver: ticket
  group_by: [job, alertname]
  group_wait: 10s
  group_interval: 2m
  repeat_interval: 24h
  routes:
    - matchers: [severity = page]
      receiver: page
      repeat_interval: 1h

receivers:
  - name: page
    webhook_configs: [{url: "http://127.0.0.1:5001/page"}]
  - name: ticket
    webhook_configs: [{url: "http://127.0.0.1:5001/ticket"}]

# An alert for a cause suppresses the alerts for its symptoms.
inhibit_rules:
  - source_matchers: ['alertname =~ "AmasDown|AmasNoLeader"']
    target_matchers: ['alertname =~ "Amas(MemberDown|FailureToleranceZero|ProposalsFailing|OutboxStuck|TaskBacklog|QueueBacklog|TurnsWaitFor.*|.*BudgetBurn.*)"']
    equal: [job]
  - source_matchers: [alertname = AmasRollbackDetected]
    target_matchers: ['alertname =~ "Amas(PostgresDown|OutboxStuck|TurnsWaitFor.*)"']
    equal: [job]
  - source_matchers: [alertname = AmasErrorBudgetBurnFast]
    target_matchers: ['alertname =~ "AmasErrorBudgetBurn(Medium|Slow|Drip)"']
    equal: [job]
  - source_matchers: [alertname = AmasNoProviderUsable]
    target_matchers: [alertname = AmasProviderBreakerOpen]
    equal: [job]
  - source_matchers: ['alertname =~ "AmasQueueWithoutWorker|AmasStepsUnclaimable"']
    target_matchers: [alertname = AmasQueueBacklog]
    equal: [job, queue]
  - source_matchers: [alertname = AmasObjectStoreDown]
    target_matchers: [alertname = AmasObjectsNotDeleted]
    equal: [job]
