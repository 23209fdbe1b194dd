# What should not stay unnoticed. Each alert has its section in docs/operating/alerts.md: what it means, what to look at, what to do.
#
# `severity: critical` is worth waking somebody for, `warning` can wait until the morning outside of the count. The job of the nodes is
# called `rakit` or `rakit-cluster-NAME`, one for each cluster; `rules-test.yml` beside this file shows when each fires, and when it does not.
groups:
  # Each condition (docs/operating/monitor.md) names its alert. These two take the ones that no other rule covers.
  - name: rakit-conditions
    rules:
      - alert: ConditionCritical
        expr: max by (job, code, member) (rakit_condition{alert="ConditionCritical"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The cluster has the condition "{{ $labels.code }}": run rakit health'
          runbook_url: docs/operating/alerts.md#conditioncritical
      - alert: ConditionWarning
        expr: max by (job, code, member) (rakit_condition{alert="ConditionWarning"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The cluster has the condition "{{ $labels.code }}": run rakit health'
          runbook_url: docs/operating/alerts.md#conditionwarning
  # Single processes.
  - name: rakit-nodes
    rules:
      - alert: NodeDown
        expr: 'up{job=~"rakit(-cluster-.+)?"} == 0'
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          runbook_url: docs/operating/alerts.md#nodedown
      - alert: NodeNotReady
        expr: rakit_ready == 0 unless on (job, instance) rakit_draining == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is not ready for those at its listener {{ $labels.listener }}'
          runbook_url: docs/operating/alerts.md#nodenotready
      - alert: NodeDrainedLong
        expr: rakit_draining == 1
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has been out of use for two hours'
          runbook_url: docs/operating/alerts.md#nodedrainedlong
      - alert: NodeRestarts
        expr: 'changes(process_start_time_seconds{job=~"rakit(-cluster-.+)?"}[1h]) > 2'
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has started again more than twice in an hour'
          runbook_url: docs/operating/alerts.md#noderestarts
      - alert: DescriptorsNearlyOut
        expr: 'process_open_fds{job=~"rakit(-cluster-.+)?"} / process_max_fds > 0.8'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has more than four fifths of its file descriptors open'
          runbook_url: docs/operating/alerts.md#descriptorsnearlyout
  # Who leads, who follows, how far behind.
  - name: rakit-agreement
    rules:
      # A learner can be ready too, and counts as 0.
      - alert: MajorityNotReady
        expr: |-
          2 * sum by (job) (0 * rakit_build_info{role="learner"} or on (job, instance) rakit_ready{listener="officer"})
            <= max by (job) (rakit_members{role="voter"})
          or (count by (job) (up{job=~"rakit(-cluster-.+)?"}) unless on (job) rakit_ready{listener="officer"})
          or (absent(rakit_ready{listener="officer"}) unless on () up{job=~"rakit(-cluster-.+)?"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'No majority of the voters is ready for officers: forms are not taken'
          runbook_url: docs/operating/alerts.md#majoritynotready
      - alert: NoLeader
        expr: min by (job) (rakit_leader_age_seconds) > 5
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'No node has heard of a leader with a majority for five seconds'
          runbook_url: docs/operating/alerts.md#noleader
      - alert: LeaderUnheard
        expr: rakit_leader_age_seconds > 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is more than five seconds behind the leader, or hears of none'
          runbook_url: docs/operating/alerts.md#leaderunheard
      - alert: LeaderFlapping
        expr: max by (job) (increase(rakit_raft_leader_changes_total[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: 'Leadership has changed more than three times in a quarter of an hour'
          runbook_url: docs/operating/alerts.md#leaderflapping
      - alert: HeartbeatsUnanswered
        expr: |-
          sum by (job) (rate(rakit_raft_heartbeats_unanswered_total[5m])) / sum by (job) (rate(rakit_raft_heartbeats_total[5m])) > 0.02
          and on (job) min by (job) (up{job=~"rakit(-cluster-.+)?"}) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'More than one heartbeat in fifty has no answer in time while all nodes are up'
          runbook_url: docs/operating/alerts.md#heartbeatsunanswered
      - alert: ReplicaLag
        expr: rakit_member_lag_entries > 10000 and on (job, instance, member) rakit_member_reachable == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.member }} is {{ $value }} entries behind the leader'
          runbook_url: docs/operating/alerts.md#replicalag
      - alert: StateBehindLog
        expr: rakit_raft_committed_index - rakit_raft_applied_index > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} applies entries more slowly than they come'
          runbook_url: docs/operating/alerts.md#statebehindlog
      - alert: ClockOff
        expr: abs(rakit_clock_deviation_seconds) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} from the others'''
          runbook_url: docs/operating/alerts.md#clockoff
  # What lies on the disks, and whether it is the same everywhere.
  - name: rakit-states
    rules:
      - alert: StatesDiffer
        expr: rakit_equality_quarantined == 1 or rakit_equality_differing_nodes > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} knows of a node whose state differs from the others'''
          runbook_url: docs/operating/alerts.md#statesdiffer
      - alert: StatesSplit
        expr: rakit_equality_split == 1
        labels: {severity: critical}
        annotations:
          summary: 'Voters differ and no state has a majority: stop writing'
          runbook_url: docs/operating/alerts.md#statessplit
      - alert: PeerFenced
        expr: rakit_peers_fenced > 0
        labels: {severity: critical}
        annotations:
          summary: 'A node lost entries that it had acknowledged'
          runbook_url: docs/operating/alerts.md#peerfenced
      # The end of a rehearsal starts a new, shorter log.
      - alert: LogUnsigned
        expr: |-
          rakit_transparency_entries{stage="totalled"}
          < ignoring (stage) rakit_transparency_entries{stage="logged"} offset 15m
          unless on (job, instance) resets(rakit_transparency_entries{stage="logged"}[20m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Forms have waited 20 minutes for signed totals'
          runbook_url: docs/operating/alerts.md#logunsigned
      - alert: ScrubStands
        expr: |-
          increase(rakit_scrub_passes_total[26h]) == 0
          and on (job, instance) time() - process_start_time_seconds > 26 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has not read its data through for 26 hours'
          runbook_url: docs/operating/alerts.md#scrubstands
      - alert: ScannerFailing
        expr: rakit_scanner_failing == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} gets no verdict from its virus scanner and accepts no photos'
          runbook_url: docs/operating/alerts.md#scannerfailing
      - alert: BucketFailing
        expr: rakit_bucket_failing == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} finds a fault in the bucket of photos'
          runbook_url: docs/operating/alerts.md#bucketfailing
      - alert: AttachmentsMissing
        expr: rakit_attachments_missing > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} lacks photos that accepted forms name, for an hour now'
          runbook_url: docs/operating/alerts.md#attachmentsmissing
      - alert: AttachmentsNearLimit
        expr: rakit_attachments > 800e3 or rakit_attachments_bytes > 160e9
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} stores over 80 % of the photos that nodes should hold'
          runbook_url: docs/operating/alerts.md#attachmentsnearlimit
      - alert: AttachmentsDamaged
        expr: increase(rakit_attachments_scrub_errors_total[1h]) > 0 or rakit_attachments_damaged > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} found damaged photos: its disk may be going'
          runbook_url: docs/operating/alerts.md#attachmentsdamaged
  # Room and pace of the disks.
  - name: rakit-disks
    rules:
      - alert: DiskNearlyFull
        expr: rakit_disk_room == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} takes no photos for want of room on its disk'
          runbook_url: docs/operating/alerts.md#disknearlyfull
      - alert: DiskFull
        expr: rakit_disk_room >= 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has so little room that, with one more like it, forms are refused'
          runbook_url: docs/operating/alerts.md#diskfull
      - alert: DiskFillsSoon
        expr: predict_linear(rakit_disk_free_bytes[2h], 8 * 3600) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} will have filled its disk within eight hours at this pace'
          runbook_url: docs/operating/alerts.md#diskfillssoon
      - alert: DiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(rakit_log_fsync_duration_seconds_bucket[5m]))) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'One flush in a hundred at {{ $labels.instance }} takes more than {{ $value | humanizeDuration }}'
          runbook_url: docs/operating/alerts.md#diskslow
  # What officers meet.
  - name: rakit-officers
    rules:
      - alert: OfficersFail
        expr: 'sum by (job) (rate(rakit_http_requests_total{listener="officer",status="5xx"}[5m])) / sum by (job) (rate(rakit_http_requests_total{listener="officer"}[5m])) > 0.01'
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'More than one in a hundred of the officers'' requests fails'
          runbook_url: docs/operating/alerts.md#officersfail
      - alert: OfficersSlow
        expr: 'histogram_quantile(0.99, sum by (job, le) (rate(rakit_http_request_duration_seconds_bucket{listener="officer",kind="write"}[5m]))) > 1'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'One write of officers in a hundred takes more than a second'
          runbook_url: docs/operating/alerts.md#officersslow
      - alert: OfficersShed
        expr: 'increase(rakit_http_connections_shed_total{listener="officer"}[5m]) > 0'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} turns officers'' connections away'
          runbook_url: docs/operating/alerts.md#officersshed
      - alert: ProposalsRefused
        expr: increase(rakit_proposals_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} refuses forms because those before them are not written in time'
          runbook_url: docs/operating/alerts.md#proposalsrefused
  # Gateways report to every node, so each rule takes one value for all of them.
  - name: rakit-sms
    rules:
      - alert: SmsGatewaySilent
        expr: min by (job, gateway) (rakit_sms_report_age_seconds) > 120
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The SMS gateway {{ $labels.gateway }} does not report'
          runbook_url: docs/operating/alerts.md#smsgatewaysilent
      - alert: SmsWaiting
        expr: max by (job, gateway) (rakit_sms_waiting_seconds) > 900
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Messages have waited 15 minutes at the SMS gateway {{ $labels.gateway }}'
          runbook_url: docs/operating/alerts.md#smswaiting
      - alert: SmsAnswersWaiting
        expr: max by (job, gateway) (rakit_sms_answers_waiting_seconds) > 900
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Answers have waited 15 minutes at the SMS gateway {{ $labels.gateway }}'
          runbook_url: docs/operating/alerts.md#smsanswerswaiting
      - alert: SmsRejected
        expr: |-
          max by (job, gateway) (increase(rakit_sms_rejected_total[30m]))
          > max by (job, gateway) (increase(rakit_sms_accepted_total[30m])) + 20
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The SMS gateway {{ $labels.gateway }} gets more rejected messages than accepted ones'
          runbook_url: docs/operating/alerts.md#smsrejected
      - alert: SmsDropped
        expr: max by (job, gateway) (increase(rakit_sms_dropped_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'The SMS gateway {{ $labels.gateway }} drops answers or messages'
          runbook_url: docs/operating/alerts.md#smsdropped
  # What is due in the coming days.
  - name: rakit-upkeep
    rules:
      - alert: CertificateEndsSoon
        expr: rakit_certificate_end_time_seconds - time() < 30 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The certificate "{{ $labels.certificate }}" of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}'
          runbook_url: docs/operating/alerts.md#certificateendssoon
      - alert: CertificateEnds
        expr: rakit_certificate_end_time_seconds - time() < 3 * 86400
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'The certificate "{{ $labels.certificate }}" of {{ $labels.instance }} ends within three days, or has ended'
          runbook_url: docs/operating/alerts.md#certificateends
      - alert: BackupBehind
        # One node may only have missed a report, and one that hears no leader cannot know the lag.
        expr: min by (job) (rakit_backup_lag_seconds and on (job, instance) rakit_leader_age_seconds < 10) > 60
        # Log time jumps after an outage, and the next report follows within seconds.
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: 'The continuous backup is over a minute behind'
          runbook_url: docs/operating/alerts.md#backupbehind
      - alert: BackupOld
        expr: time() - max by (job) (max_over_time(rakit_backup_last_stored_time_seconds[7d])) > 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The newest backup is more than a day old'
          runbook_url: docs/operating/alerts.md#backupold
      - alert: LevelLagging
        expr: min by (job) (rakit_level_newest) > max by (job) (rakit_level)
        for: 3d
        labels: {severity: warning}
        annotations:
          summary: 'Every node knows a newer feature level than the one in force'
          runbook_url: docs/operating/alerts.md#levellagging
      - alert: ReleasesMixed
        expr: count by (job) (count by (job, release) (rakit_build_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: 'Nodes have run different releases for a day'
          runbook_url: docs/operating/alerts.md#releasesmixed
