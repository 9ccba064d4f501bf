---
groups:
  - name: backups
    rules:
      # Whichever host did it last counts. If none ever did, the time since it is expected counts.
      - record: freehold:backup_age_seconds
        expr: >-
          time() - (max by (part, place) (freehold_backup_done_timestamp_seconds)
          or min by (part, place) (freehold_backup_since_timestamp_seconds))
      - alert: BackupOld
        expr: freehold:backup_age_seconds{part!="test"} > 2 * scalar(max(freehold_backup_interval_seconds))
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            No backup of {{ $labels.part }} has reached the place {{ $labels.place }} for
            {{ $value | humanizeDuration }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql"
          runbook: docs/runbooks/backups.md#backupold
      - alert: BackupUntested
        expr: freehold:backup_age_seconds{part="test"} > 2 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: No restore from the place {{ $labels.place }} has worked for {{ $value | humanizeDuration }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql"
          runbook: docs/runbooks/backups.md#backupuntested
      - alert: BackupWalWaits
        expr: max by (instance, zone) (freehold_backup_wal_wait_seconds) > 300
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: WAL has waited {{ $value | humanizeDuration }} for the archive."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql"
          runbook: docs/runbooks/backups.md#backupwalwaits
      - alert: BucketCopiesMissing
        expr: time() - min(freehold_storage_copied_timestamp_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: For {{ $value | humanizeDuration }}, not every data host has had a copy of every object.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts"
          runbook: docs/runbooks/backups.md#bucketcopiesmissing
      - alert: BucketFull
        expr: >-
          max by (bucket) (freehold_bucket_bytes / freehold_bucket_quota_bytes) > 0.9
          or max by (bucket) (freehold_bucket_objects / freehold_bucket_quota_objects) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The bucket {{ $labels.bucket }} uses {{ $value | humanizePercentage }} of its quota.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts"
          runbook: docs/runbooks/backups.md#bucketfull
