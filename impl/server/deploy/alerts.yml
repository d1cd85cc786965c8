# Prometheus rules for one cluster. Scrape /metrics on every server.
groups:
  - name: quorated
    rules:
      - alert: QuorateClusterDown
        expr: sum(quorate_ready) == 0 or absent(quorate_ready)
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: No server has a quorum. `quorated member list` names the next step.

      - alert: QuorateVoterMissing
        expr: sum(quorate_voting) < max(quorate_voters)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A voter is down, or has lost its data. Restart or replace it.

      - alert: QuorateDataForgotten
        expr: quorate_forgotten == 1 or quorate_diverged == 1 or quorate_peer_history_differs == 1
        labels: {severity: critical}
        annotations:
          summary: A disk has lost synced data. Keep it; `quorated member list` names the next step.

      - alert: QuorateServerUnhealthy
        expr: quorate_healthy == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Clients should avoid this server. Its /readyz says why.

      - alert: QuorateNoFailureTolerated
        expr: quorate_tolerated_failures == 0 and quorate_voters > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: One more failure would stop the cluster. `quorated member list` says why.

      - alert: QuorateQuotaNearlyUsed
        expr: quorate_quota_used_bytes > 0.8 * (quorate_quota_bytes > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: New data and locks will soon be refused. Delete data, or raise the quota.

      - alert: QuorateDiskNearlyFull
        expr: max without (cause) (quorate_problem{cause=~"disk_space|full_disk"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: This disk will soon be too small for the data. Enlarge it, free space on it, or delete data.

      - alert: QuoratePeerDisconnected
        expr: quorate_peer_connected == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Two servers cannot reach each other. Their logs say why.

      - alert: QuorateLeaderUnstable
        expr: increase(quorate_leader_changes_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: The network, a disk or a machine is overloaded.

      - alert: QuorateDiskSlow
        expr: histogram_quantile(0.99, rate(quorate_commit_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The disk is slow, which delays writes.

      - alert: QuorateCertificateExpiring
        expr: quorate_tls_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: A certificate expires within two weeks. Renew it.

      - alert: QuorateCertificateInvalid
        expr: quorate_tls_reload_failed == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The certificate files are invalid, and the previous ones are in use.
