# Alert rules for Prometheus. They expect one scrape job for each app. Copy the file to change a threshold.
groups:
  - name: flotilla
    rules:
      - alert: FlotillaProcessDown
        expr: (up and on (job, instance) last_over_time(flotilla_calls_limit[1d])) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'The process {{ $labels.instance }} does not respond.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaServerErrors
        expr: |-
          sum by (job) (rate(http_server_request_duration_seconds_count{http_response_status_code=~"5.."}[5m]))
          / sum by (job) (rate(http_server_request_duration_seconds_count[5m])) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Over 5 % of the requests fail.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaLoadShed
        expr: sum by (job, resource) (rate(flotilla_admission_rejected_total[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Requests are rejected while they wait for {{ $labels.resource }}.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaNoLeader
        expr: max by (job, instance) (flotilla_replication_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The member at {{ $labels.instance }} has no leader.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaMemberUnreachable
        expr: min by (job, member) (flotilla_replication_member_reachable) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The member {{ $labels.member }} does not respond to another one.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaReplicationLag
        expr: max by (job, member) (flotilla_replication_lag_entries) > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The member {{ $labels.member }} is over 1,000 entries behind.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaTransactionInDoubt
        expr: max by (job, rpc_service) (flotilla_transactions_in_doubt_oldest_age_seconds) > 30
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'A transaction in doubt holds locks of {{ $labels.rpc_service }}.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaWorkFailed
        # The counter appears with its first failure, which `increase` alone would miss.
        expr: |-
          sum by (job, service, kind) (
            (flotilla_work_failures_total{state="failed"} unless flotilla_work_failures_total{state="failed"} offset 15m)
            or increase(flotilla_work_failures_total{state="failed"}[15m])
          ) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Work of the kind {{ $labels.kind }} in {{ $labels.service }} has failed its last attempt.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaJobsFailed
        expr: max by (job, messaging_destination_name) (flotilla_jobs{state="failed"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Failed jobs of {{ $labels.messaging_destination_name }} wait for an operator.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaSagasFailed
        expr: max by (job, rpc_service) (flotilla_sagas{state="failed"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Failed sagas of {{ $labels.rpc_service }} wait for an operator.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaSubscriberFailing
        expr: max by (job, messaging_destination_name, messaging_consumer_group_name) (flotilla_events_failing_keys) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.messaging_consumer_group_name }} keeps failing on events of {{ $labels.messaging_destination_name }}.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaEventBacklog
        expr: max by (job, messaging_destination_name, messaging_consumer_group_name) (flotilla_events_oldest_age_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Events of {{ $labels.messaging_destination_name }} wait for {{ $labels.messaging_consumer_group_name }}.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaJobBacklog
        expr: max by (job, messaging_destination_name) (flotilla_jobs_oldest_age_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Due jobs of {{ $labels.messaging_destination_name }} do not start.'
          runbook: docs/operate/incidents.md#alerts

      - alert: FlotillaProjectionLag
        expr: max by (job, service, projection) (flotilla_projection_lag_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The projection {{ $labels.projection }} of {{ $labels.service }} is behind.'
          runbook: docs/operate/incidents.md#alerts
