# promtool test rules alerts.test.yml
rule_files: [alerts.yml]
tests:
  - name: a healthy cluster raises no alert
    interval: 1m
    input_series:
      - {series: 'quorate_ready', values: '1x30'}
      - {series: 'quorate_voting', values: '3x30'}
      - {series: 'quorate_voters', values: '3x30'}
      - {series: 'quorate_forgotten', values: '0x30'}
      - {series: 'quorate_healthy', values: '1x30'}
      - {series: 'quorate_tolerated_failures', values: '1x30'}
      - {series: 'quorate_quota_used_bytes', values: '90x30'}
      - {series: 'quorate_quota_bytes', values: '0x30'}
      - {series: 'quorate_problem{cause="disk_space"}', values: '0x30'}
      - {series: 'quorate_peer_connected', values: '1x27 0 0 0'}
      - {series: 'quorate_leader_changes_total', values: '9x25 10x4'}
      - {series: 'quorate_commit_duration_seconds_bucket{le="0.25"}', values: '0+9x30'}
      - {series: 'quorate_commit_duration_seconds_bucket{le="1"}', values: '0+9x30'}
      - {series: 'quorate_commit_duration_seconds_bucket{le="+Inf"}', values: '0+9x30'}
      - {series: 'quorate_tls_expiry_timestamp_seconds', values: '1300000x30'}
      - {series: 'quorate_tls_reload_failed', values: '0x30'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: each problem raises its alert
    interval: 1m
    input_series:
      - {series: 'quorate_ready', values: '0x30'}
      - {series: 'quorate_voting', values: '2x30'}
      - {series: 'quorate_voters', values: '3x30'}
      - {series: 'quorate_forgotten', values: '1x30'}
      - {series: 'quorate_healthy', values: '0x30'}
      - {series: 'quorate_tolerated_failures', values: '0x30'}
      - {series: 'quorate_quota_used_bytes', values: '90x30'}
      - {series: 'quorate_quota_bytes', values: '100x30'}
      - {series: 'quorate_problem{cause="disk_space"}', values: '1x30'}
      - {series: 'quorate_peer_connected', values: '0x30'}
      - {series: 'quorate_leader_changes_total', values: '0+1x30'}
      - {series: 'quorate_commit_duration_seconds_bucket{le="0.25"}', values: '0+5x30'}
      - {series: 'quorate_commit_duration_seconds_bucket{le="1"}', values: '0+9x30'}
      - {series: 'quorate_commit_duration_seconds_bucket{le="+Inf"}', values: '0+9x30'}
      - {series: 'quorate_tls_expiry_timestamp_seconds', values: '1200000x30'}
      - {series: 'quorate_tls_reload_failed', values: '1x30'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorateClusterDown"}', value: 1}
          - {labels: '{alertname="QuorateVoterMissing"}', value: 1}
          - {labels: '{alertname="QuorateDataForgotten"}', value: 1}
          - {labels: '{alertname="QuorateServerUnhealthy"}', value: 1}
          - {labels: '{alertname="QuorateNoFailureTolerated"}', value: 1}
          - {labels: '{alertname="QuorateQuotaNearlyUsed"}', value: 1}
          - {labels: '{alertname="QuorateDiskNearlyFull"}', value: 1}
          - {labels: '{alertname="QuoratePeerDisconnected"}', value: 1}
          - {labels: '{alertname="QuorateLeaderUnstable"}', value: 1}
          - {labels: '{alertname="QuorateDiskSlow"}', value: 1}
          - {labels: '{alertname="QuorateCertificateExpiring"}', value: 1}
          - {labels: '{alertname="QuorateCertificateInvalid"}', value: 1}
