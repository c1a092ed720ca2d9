# For `promtool test rules`. Each series is healthy for 20 minutes, has an incident, and recovers.
rule_files: [../../../packages/server/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - series: up{job="shop", instance="a"}
        values: 1x19 0x19 1x30
      - series: flotilla_calls_limit{job="shop", instance="a"}
        values: 1x19 stale
      - series: up{job="shop", instance="another-program"}
        values: 0x70
    alert_rule_test:
      - { alertname: FlotillaProcessDown, eval_time: 21m }
      - alertname: FlotillaProcessDown
        eval_time: 22m
        exp_alerts:
          - exp_labels: { severity: critical, job: shop, instance: a }
            exp_annotations:
              summary: The process a does not respond.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaProcessDown, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: http_server_request_duration_seconds_count{job="shop", http_response_status_code="500"}
        values: 0+4x19 176+100x19 2076x30
      - series: http_server_request_duration_seconds_count{job="shop", http_response_status_code="200"}
        values: 0+100x70
    alert_rule_test:
      - { alertname: FlotillaServerErrors, eval_time: 24m }
      - alertname: FlotillaServerErrors
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: critical, job: shop }
            exp_annotations:
              summary: Over 5 % of the requests fail.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaServerErrors, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_admission_rejected_total{job="shop", resource="the processor"}
        values: 5x19 10+5x19 105x30
    alert_rule_test:
      - { alertname: FlotillaLoadShed, eval_time: 24m }
      - alertname: FlotillaLoadShed
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, resource: the processor }
            exp_annotations:
              summary: Requests are rejected while they wait for the processor.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaLoadShed, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_replication_has_leader{job="shop", instance="a"}
        values: 1x19 0x19 1x30
    alert_rule_test:
      - { alertname: FlotillaNoLeader, eval_time: 20m }
      - alertname: FlotillaNoLeader
        eval_time: 21m
        exp_alerts:
          - exp_labels: { severity: critical, job: shop, instance: a }
            exp_annotations:
              summary: The member at a has no leader.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaNoLeader, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_replication_member_reachable{job="shop", member="c"}
        values: 1x19 0x19 1x30
    alert_rule_test:
      - { alertname: FlotillaMemberUnreachable, eval_time: 24m }
      - alertname: FlotillaMemberUnreachable
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, member: c }
            exp_annotations:
              summary: The member c does not respond to another one.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaMemberUnreachable, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_replication_lag_entries{job="shop", member="c"}
        values: 1000x19 1001x19 1000x30
    alert_rule_test:
      - { alertname: FlotillaReplicationLag, eval_time: 24m }
      - alertname: FlotillaReplicationLag
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, member: c }
            exp_annotations:
              summary: The member c is over 1,000 entries behind.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaReplicationLag, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_transactions_in_doubt_oldest_age_seconds{job="shop", rpc_service="ledger"}
        values: 30x19 31x19 30x30
    alert_rule_test:
      - { alertname: FlotillaTransactionInDoubt, eval_time: 20m }
      - alertname: FlotillaTransactionInDoubt
        eval_time: 21m
        exp_alerts:
          - exp_labels: { severity: critical, job: shop, rpc_service: ledger }
            exp_annotations:
              summary: A transaction in doubt holds locks of ledger.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaTransactionInDoubt, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_work_failures_total{job="shop", service="orders", kind="connector", state="failed"}
        values: _x20 1x15 2x35
    alert_rule_test:
      - { alertname: FlotillaWorkFailed, eval_time: 19m }
      - alertname: FlotillaWorkFailed
        eval_time: 20m
        exp_alerts: &failed
          - exp_labels: { severity: warning, job: shop, service: orders, kind: connector }
            exp_annotations:
              summary: Work of the kind connector in orders has failed its last attempt.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaWorkFailed, eval_time: 40m, exp_alerts: *failed }
      - { alertname: FlotillaWorkFailed, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_jobs{job="shop", messaging_destination_name="orders", state="failed"}
        values: 0x19 1x19 0x30
    alert_rule_test:
      - { alertname: FlotillaJobsFailed, eval_time: 34m }
      - alertname: FlotillaJobsFailed
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, messaging_destination_name: orders }
            exp_annotations:
              summary: Failed jobs of orders wait for an operator.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaJobsFailed, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_sagas{job="shop", rpc_service="orders", state="failed"}
        values: 0x19 1x19 0x30
    alert_rule_test:
      - { alertname: FlotillaSagasFailed, eval_time: 34m }
      - alertname: FlotillaSagasFailed
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, rpc_service: orders }
            exp_annotations:
              summary: Failed sagas of orders wait for an operator.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaSagasFailed, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_events_failing_keys{job="shop", messaging_destination_name="orders", messaging_consumer_group_name="mailer"}
        values: 0x19 1x19 0x30
    alert_rule_test:
      - { alertname: FlotillaSubscriberFailing, eval_time: 34m }
      - alertname: FlotillaSubscriberFailing
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, messaging_destination_name: orders, messaging_consumer_group_name: mailer }
            exp_annotations:
              summary: mailer keeps failing on events of orders.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaSubscriberFailing, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_events_oldest_age_seconds{job="shop", messaging_destination_name="orders", messaging_consumer_group_name="mailer"}
        values: 300x19 301x19 300x30
    alert_rule_test:
      - { alertname: FlotillaEventBacklog, eval_time: 24m }
      - alertname: FlotillaEventBacklog
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, messaging_destination_name: orders, messaging_consumer_group_name: mailer }
            exp_annotations:
              summary: Events of orders wait for mailer.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaEventBacklog, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_jobs_oldest_age_seconds{job="shop", messaging_destination_name="orders"}
        values: 300x19 301x19 300x30
    alert_rule_test:
      - { alertname: FlotillaJobBacklog, eval_time: 24m }
      - alertname: FlotillaJobBacklog
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, messaging_destination_name: orders }
            exp_annotations:
              summary: Due jobs of orders do not start.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaJobBacklog, eval_time: 55m }

  - interval: 1m
    input_series:
      - series: flotilla_projection_lag_seconds{job="shop", service="orders", projection="sales@1"}
        values: 300x19 301x19 300x30
    alert_rule_test:
      - { alertname: FlotillaProjectionLag, eval_time: 24m }
      - alertname: FlotillaProjectionLag
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, service: orders, projection: sales@1 }
            exp_annotations:
              summary: The projection sales@1 of orders is behind.
              runbook: docs/operate/incidents.md#alerts
      - { alertname: FlotillaProjectionLag, eval_time: 55m }
