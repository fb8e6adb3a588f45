# Alerts for Prometheus. Scrape every monitor with the job `quorate`:
#
#   rule_files: [quorate.rules.yml]
#   scrape_configs:
#     - job_name: quorate
#       static_configs: [{ targets: ['10.0.0.5:8379', '10.0.0.6:8379', '10.0.0.7:8379'] }]
#
# A monitor that is cut off from the others still answers, with its own view. So an alert fires only if no monitor reports a
# better state. No alert fires at a switchover, or at a successful failover.
groups:
  - name: quorate
    rules:
      # Urgent: wake somebody.
      - alert: QuorateNoWrites
        expr: max by (group) (quorate_master_takes_writes) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: 'Nothing can be written to group {{ $labels.group }}'
          description: 'The Status column of `ts show server` says why, the sentences below it what to do.'

      - alert: QuorateNoQuorum
        expr: max by (group) (quorate_has_quorum) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: 'Too few monitors of group {{ $labels.group }} reach each other: the master refuses writes and cannot be replaced'
          description: 'Start quorated on the hosts that `ts show server` names, or repair the network between them.'

      - alert: QuorateNotReplaced
        expr: >-
          max by (group, server) (quorate_server_role{role="master"} and on (instance, group) quorate_has_quorum == 1) == 1
          and max by (group, server) (quorate_server_up) == 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: 'The master {{ $labels.server }} of group {{ $labels.group }} is down, and was not replaced'
          description: 'Automatic failovers are paused, or no replica is fit: `ts why` says which. Best start the old master again.'

      - alert: QuorateNotOneMaster
        expr: >-
          sum by (group) (max by (group, server)
          (quorate_server_role{role="master"} and on (instance, group) quorate_has_quorum == 1)) != 1
        for: 30s
        labels: { severity: page }
        annotations:
          summary: 'Group {{ $labels.group }} has {{ $value }} masters'
          description: 'If there is none, choose one: `ts show server` has the command. If there are two, the monitors do not reach each other.'

      - alert: QuorateUnfenceable
        expr: max by (group) (quorate_master_guarded) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: 'Nobody could stop the master of group {{ $labels.group }} if its host were cut off'
          description: 'Start quorated on the host of the master.'

      - alert: QuorateFenceFailed
        expr: increase(quorate_fence_attempts_total{result="failed"}[1h]) > 0
        labels: { severity: page }
        annotations:
          summary: 'The monitor {{ $labels.instance }} could not stop the writes to its server by the step "{{ $labels.method }}"'
          description: 'Its log has the reason in a line with "msg":"fence"; usually a right is missing.'

      - alert: QuorateNoMonitor
        expr: sum by (job) (up{job="quorate"}) == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'No monitor answers'
          description: 'Without monitors no other alert can fire. Start quorated on all hosts.'

      # Not urgent.
      - alert: QuorateMonitorMissing
        expr: max by (group) (quorate_monitors_live) < max by (group) (quorate_monitors)
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: 'Only {{ $value }} monitors of group {{ $labels.group }} run and reach each other'
          description: '`ts show monitor` names the others: start quorated there.'

      - alert: QuorateServerDown
        expr: max by (group, server) (quorate_server_up) == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: 'The server {{ $labels.server }} of group {{ $labels.group }} is down'
          description: 'Start it: it comes back as a replica by itself.'

      - alert: QuorateDivergedWritesNotSaved
        expr: max by (group, server) (quorate_server_diverged_writes_not_saved) == 1
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: 'The server {{ $labels.server }} holds writes that could not be kept, so it is no replica'
          description: 'Make room for them, or give them up: `ts show server` has the reason and the command.'

      - alert: QuorateEventsWait
        expr: min by (group, channel) (quorate_notifications_waiting) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $value }} events of group {{ $labels.group }} have not been sent by {{ $labels.channel }}'
          description: '`ts show notifications` has the reason. They are sent as soon as the receiver takes them.'
