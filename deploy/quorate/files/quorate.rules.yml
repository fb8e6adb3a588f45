# Prometheus alerting rules. Scrape every monitor in a job named `quorate`:
#
#   rule_files: [quorate.rules.yml]
#   scrape_configs:
#     - job_name: quorate
#       static_configs: [{ targets: ['10.0.0.5:8379', '10.0.0.6:8379', '10.0.0.7:8379'] }]
#
# A partitioned monitor still responds with its own view, so an alert fires only if no monitor reports a better state.
# No alert fires during a switchover or a successful failover.
groups:
  - name: quorate
    rules:
      # Urgent: page the on-call engineer.
      - alert: QuorateNoWrites
        expr: max by (group) (quorate_master_writable) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: 'Group {{ $labels.group }} is not accepting writes'
          description: 'Run `ts show server`: the Status column shows the cause, and the notes below the table say what to do.'

      - alert: QuorateNoQuorum
        expr: max by (group) (quorate_has_quorum) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: 'Group {{ $labels.group }} has lost its quorum: the master refuses writes and cannot be replaced'
          description: 'Start quorated on the hosts that `ts show server` lists, or repair the network between them.'

      - alert: QuorateMasterNotReplaced
        expr: >-
          max by (group, server) (quorate_server_role{role="master"} and on (instance, group) quorate_has_quorum == 1) == 1
          and max by (group, server) (quorate_server_up) == 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: 'The master {{ $labels.server }} of group {{ $labels.group }} is down and has not been replaced'
          description: 'Automatic failover is paused, or no replica is eligible; run `ts why` to see which. Restart the master if possible.'

      - alert: QuorateNotOneMaster
        expr: >-
          sum by (group) (max by (group, server)
          (quorate_server_role{role="master"} and on (instance, group) quorate_has_quorum == 1)) != 1
        for: 30s
        labels: { severity: page }
        annotations:
          summary: 'Group {{ $labels.group }} has {{ $value }} masters'
          description: 'If there is none, choose one with the command that `ts show server` suggests. If there are two, the monitors cannot reach each other.'

      - alert: QuorateAddressMissing
        expr: max by (group) (quorate_virtual_address_held) == 0 or max by (group) (quorate_reader_address_assigned) == 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: 'A virtual address of group {{ $labels.group }} is on no host that can be scraped'
          description: '`ts status` and `ts show address` show the cause.'

      - alert: QuorateUnfenceable
        expr: max by (group) (quorate_master_fenceable) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: 'The master of group {{ $labels.group }} has no running monitor'
          description: "Start quorated on the master's host. Its watchdog has stopped the master, or is not armed, in which case a failover would have to be forced."

      - alert: QuorateFenceFailed
        expr: increase(quorate_fence_attempts_total{result="failed"}[1h]) > 0
        labels: { severity: page }
        annotations:
          summary: 'Monitor {{ $labels.instance }} failed to fence its server with the method "{{ $labels.method }}"'
          description: 'Search its log for "msg":"fence". The usual cause is a missing permission.'

      - alert: QuorateNoMonitor
        expr: sum by (job) (up{job="quorate"}) == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'No monitor can be scraped'
          description: 'The other alerts cannot fire without a monitor. Start quorated on all hosts.'

      # Not urgent.
      - alert: QuorateMonitorMissing
        expr: max by (group) (quorate_monitors_live) < max by (group) (quorate_monitors)
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: 'Only {{ $value }} monitors of group {{ $labels.group }} are running and connected'
          description: 'Run `ts show monitor` to find the missing ones, and start quorated on their hosts.'

      - alert: QuorateServerDown
        expr: max by (group, server) (quorate_server_up) == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: 'Server {{ $labels.server }} of group {{ $labels.group }} is down'
          description: 'Start it. It rejoins its group automatically.'

      - alert: QuorateGuaranteeNotInForce
        expr: max by (group, guarantee) (quorate_guarantee_in_force) == 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: 'The guarantee {{ $labels.guarantee }} is not in force for group {{ $labels.group }}'
          description: '`ts status` gives the reason, and says what to do.'

      - alert: QuorateProblem
        expr: min by (group) (quorate_problems) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: 'The servers of group {{ $labels.group }} have a problem, or hide something from Quorate'
          description: '`ts status` describes it, and says what to do.'

      - alert: QuorateCertificateExpiring
        expr: >-
          min by (group, certificate) (quorate_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
          or quorate_monitor_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: 'The certificate {{ $labels.certificate }} of {{ or $labels.group $labels.instance }} expires within 14 days, or has expired'
          description: 'Renew it. `ts check cluster` names the host, and says how.'

      - alert: QuorateDivergedWritesNotSaved
        expr: max by (group, server) (quorate_server_diverged_writes_not_saved) == 1
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: 'Server {{ $labels.server }} cannot rejoin because its diverged writes could not be saved'
          description: 'Free some disk space, or discard the writes. `ts show server` shows the cause and the command.'

      - alert: QuorateNotificationsPending
        expr: min by (group, channel) (quorate_notifications_pending) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $value }} notifications to {{ $labels.channel }} for group {{ $labels.group }} have not been delivered'
          description: '`ts show notifications` shows the cause. Delivery resumes as soon as the receiver accepts them.'

      - alert: QuorateBackupTooOld
        expr: time() - max by (group) (quorate_backup_timestamp_seconds) > 2 * max by (group) (quorate_backup_interval_seconds)
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: 'Group {{ $labels.group }} has had no good backup for two intervals'
          description: '`ts status` shows the cause. Fix it, and run `ts backup --verify`.'

      - alert: QuorateBackupFailing
        expr: max by (group) (quorate_backup_failing) == 1
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: 'A backup of group {{ $labels.group }}, or its verification, has failed'
          description: '`ts status` shows the cause. Fix it, and run `ts backup --verify`.'

      - alert: QuorateArchivingFailing
        expr: max by (group) (quorate_archiving_failing) == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: 'Group {{ $labels.group }} cannot archive its WAL, which fills the disk of its master'
          description: 'The server log has the error of archive_command. Never delete files in pg_wal.'
