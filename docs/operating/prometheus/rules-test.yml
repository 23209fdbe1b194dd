# When each alert of rules.yml fires, and when it does not: `promtool test rules rules-test.yml`.
#
# Each story is told to two nodes at least, and asked twice: just before its time has come, and after.
rule_files: [rules.yml]
evaluation_interval: 1m
tests:
  - name: ConditionCritical
    interval: 1m
    input_series:
      - series: 'rakit_condition{job="rakit",instance="a:9443",code="clock-step",severity="fault",alert="ConditionCritical",member="1"}'
        values: '_x5 1x20'
      - series: 'rakit_condition{job="rakit",instance="b:9443",code="no-scanner",severity="notice",member="2"}'
        values: '1x25'
    alert_rule_test:
      - {eval_time: 5m, alertname: ConditionCritical, exp_alerts: []}
      - eval_time: 7m
        alertname: ConditionCritical
        exp_alerts:
          - exp_labels: {job: rakit, code: clock-step, member: '1', severity: critical}
            exp_annotations:
              summary: 'The cluster has the condition "clock-step": run rakit health'
              runbook_url: docs/operating/alerts.md#conditioncritical
  - name: ConditionWarning
    interval: 1m
    input_series:
      - series: 'rakit_condition{job="rakit",instance="a:9443",code="panics",severity="warning",alert="ConditionWarning",member="1"}'
        values: '_x5 1x20'
      - series: 'rakit_condition{job="rakit",instance="b:9443",code="no-scanner",severity="notice",member="2"}'
        values: '1x25'
    alert_rule_test:
      - {eval_time: 9m, alertname: ConditionWarning, exp_alerts: []}
      - eval_time: 11m
        alertname: ConditionWarning
        exp_alerts:
          - exp_labels: {job: rakit, code: panics, member: '1', severity: warning}
            exp_annotations:
              summary: 'The cluster has the condition "panics": run rakit health'
              runbook_url: docs/operating/alerts.md#conditionwarning
  - name: NodeDown
    interval: 1m
    input_series:
      - series: 'up{job="rakit",instance="a:9443"}'
        values: '1x29 0x30'
      - series: 'up{job="rakit",instance="b:9443"}'
        values: '1x60'
    alert_rule_test:
      - {eval_time: 31m, alertname: NodeDown, exp_alerts: []}
      - eval_time: 33m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 does not answer'
              runbook_url: docs/operating/alerts.md#nodedown
  - name: NodeNotReady
    interval: 1m
    input_series:
      - series: 'rakit_ready{job="rakit",instance="a:9443",listener="officer"}'
        values: '1x29 0x30'
      - series: 'rakit_ready{job="rakit",instance="b:9443",listener="officer"}'
        values: '0x60'
      - series: 'rakit_draining{job="rakit",instance="a:9443"}'
        values: '0x60'
      - series: 'rakit_draining{job="rakit",instance="b:9443"}'
        values: '1x60'
    alert_rule_test:
      - {eval_time: 38m, alertname: NodeNotReady, exp_alerts: []}
      - eval_time: 41m
        alertname: NodeNotReady
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', listener: officer, severity: warning}
            exp_annotations:
              summary: 'a:9443 is not ready for those at its listener officer'
              runbook_url: docs/operating/alerts.md#nodenotready
  - name: NodeDrainedLong
    interval: 1m
    input_series:
      - series: 'rakit_draining{job="rakit",instance="a:9443"}'
        values: '0x29 1x200'
      - series: 'rakit_draining{job="rakit",instance="b:9443"}'
        values: '0x29 1x60 0x150'
    alert_rule_test:
      - {eval_time: 148m, alertname: NodeDrainedLong, exp_alerts: []}
      - eval_time: 151m
        alertname: NodeDrainedLong
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 has been out of use for two hours'
              runbook_url: docs/operating/alerts.md#nodedrainedlong
  - name: NodeRestarts
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{job="rakit",instance="a:9443"}'
        values: '0x19 1200x9 1800x9 2400x9 3000x60'
      - series: 'process_start_time_seconds{job="rakit",instance="b:9443"}'
        values: '0x19 1200x9 1800x100'
    alert_rule_test:
      - {eval_time: 39m, alertname: NodeRestarts, exp_alerts: []}
      - eval_time: 51m
        alertname: NodeRestarts
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 has started again more than twice in an hour'
              runbook_url: docs/operating/alerts.md#noderestarts
  - name: DescriptorsNearlyOut
    interval: 1m
    input_series:
      - series: 'process_open_fds{job="rakit",instance="a:9443"}'
        values: '8000x29 8001x60'
      - series: 'process_open_fds{job="rakit",instance="b:9443"}'
        values: '8000x90'
      - series: 'process_max_fds{job="rakit",instance="a:9443"}'
        values: '10000x90'
      - series: 'process_max_fds{job="rakit",instance="b:9443"}'
        values: '10000x90'
    alert_rule_test:
      - {eval_time: 33m, alertname: DescriptorsNearlyOut, exp_alerts: []}
      - eval_time: 36m
        alertname: DescriptorsNearlyOut
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 has more than four fifths of its file descriptors open'
              runbook_url: docs/operating/alerts.md#descriptorsnearlyout
  - name: MajorityNotReady
    interval: 1m
    input_series:
      - series: 'rakit_ready{job="rakit",instance="a:9443",listener="officer"}'
        values: '1x90'
      - series: 'rakit_ready{job="rakit",instance="b:9443",listener="officer"}'
        values: '1x29 0x60'
      - series: 'rakit_ready{job="rakit",instance="c:9443",listener="officer"}'
        values: '1x90'
      - series: 'rakit_ready{job="rakit",instance="d:9443",listener="officer"}'
        values: '0x90'
      - series: 'rakit_ready{job="rakit",instance="d:9443",listener="public"}'
        values: '1x90'
      - series: 'rakit_members{job="rakit",instance="a:9443",role="voter"}'
        values: '4x90'
    alert_rule_test:
      - {eval_time: 30m, alertname: MajorityNotReady, exp_alerts: []}
      - eval_time: 32m
        alertname: MajorityNotReady
        exp_alerts:
          - exp_labels: {job: rakit, severity: critical}
            exp_annotations:
              summary: 'No majority of the voters is ready for officers: forms are not taken'
              runbook_url: docs/operating/alerts.md#majoritynotready
  - name: NoLeader
    interval: 1m
    input_series:
      - series: 'rakit_leader_age_seconds{job="rakit",instance="a:9443"}'
        values: '600x90'
      - series: 'rakit_leader_age_seconds{job="rakit",instance="b:9443"}'
        values: '5x29 5.1x60'
    alert_rule_test:
      - {eval_time: 30m, alertname: NoLeader, exp_alerts: []}
      - eval_time: 32m
        alertname: NoLeader
        exp_alerts:
          - exp_labels: {job: rakit, severity: critical}
            exp_annotations:
              summary: 'No node has heard of a leader with a majority for five seconds'
              runbook_url: docs/operating/alerts.md#noleader
  - name: LeaderUnheard
    interval: 1m
    input_series:
      - series: 'rakit_leader_age_seconds{job="rakit",instance="a:9443"}'
        values: '0.2x29 600x60'
      - series: 'rakit_leader_age_seconds{job="rakit",instance="b:9443"}'
        values: '5x90'
    alert_rule_test:
      - {eval_time: 30m, alertname: LeaderUnheard, exp_alerts: []}
      - eval_time: 33m
        alertname: LeaderUnheard
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 is more than five seconds behind the leader, or hears of none'
              runbook_url: docs/operating/alerts.md#leaderunheard
  - name: LeaderFlapping
    interval: 1m
    input_series:
      - series: 'rakit_raft_leader_changes_total{job="rakit",instance="a:9443"}'
        values: '1x29 2+1x3 5x60'
      - series: 'rakit_raft_leader_changes_total{job="rakit",instance="b:9443"}'
        values: '1x29 2x90'
    alert_rule_test:
      - {eval_time: 31m, alertname: LeaderFlapping, exp_alerts: []}
      - eval_time: 40m
        alertname: LeaderFlapping
        exp_alerts:
          - exp_labels: {job: rakit, severity: warning}
            exp_annotations:
              summary: 'Leadership has changed more than three times in a quarter of an hour'
              runbook_url: docs/operating/alerts.md#leaderflapping
  - name: HeartbeatsUnanswered
    interval: 1m
    input_series:
      - series: 'rakit_raft_heartbeats_total{job="rakit",instance="a:9443"}'
        values: '0+2000x90'
      - series: 'rakit_raft_heartbeats_total{job="rakit",instance="b:9443"}'
        values: '0x90'
      - series: 'rakit_raft_heartbeats_unanswered_total{job="rakit",instance="a:9443"}'
        values: '0x29 0+100x60'
      - series: 'rakit_raft_heartbeats_unanswered_total{job="rakit",instance="b:9443"}'
        values: '0x90'
      - series: 'up{job="rakit",instance="a:9443"}'
        values: '1x90'
      - series: 'up{job="rakit",instance="b:9443"}'
        values: '1x90'
    alert_rule_test:
      - {eval_time: 38m, alertname: HeartbeatsUnanswered, exp_alerts: []}
      - eval_time: 45m
        alertname: HeartbeatsUnanswered
        exp_alerts:
          - exp_labels: {job: rakit, severity: warning}
            exp_annotations:
              summary: 'More than one heartbeat in fifty has no answer in time while all nodes are up'
              runbook_url: docs/operating/alerts.md#heartbeatsunanswered
  - name: ReplicaLag
    interval: 1m
    input_series:
      - series: 'rakit_member_lag_entries{job="rakit",instance="a:9443",member="2"}'
        values: '10000x29 10001x60'
      - series: 'rakit_member_lag_entries{job="rakit",instance="b:9443",member="2"}'
        values: '90000x90'
      - series: 'rakit_member_reachable{job="rakit",instance="a:9443",member="2"}'
        values: '1x90'
      - series: 'rakit_member_reachable{job="rakit",instance="b:9443",member="2"}'
        values: '0x90'
    alert_rule_test:
      - {eval_time: 33m, alertname: ReplicaLag, exp_alerts: []}
      - eval_time: 36m
        alertname: ReplicaLag
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', member: '2', severity: warning}
            exp_annotations:
              summary: 'Node 2 is 10001 entries behind the leader'
              runbook_url: docs/operating/alerts.md#replicalag
  - name: StateBehindLog
    interval: 1m
    input_series:
      - series: 'rakit_raft_committed_index{job="rakit",instance="a:9443"}'
        values: '20000x90'
      - series: 'rakit_raft_committed_index{job="rakit",instance="b:9443"}'
        values: '20000x90'
      - series: 'rakit_raft_applied_index{job="rakit",instance="a:9443"}'
        values: '10000x29 9999x60'
      - series: 'rakit_raft_applied_index{job="rakit",instance="b:9443"}'
        values: '10000x90'
    alert_rule_test:
      - {eval_time: 33m, alertname: StateBehindLog, exp_alerts: []}
      - eval_time: 36m
        alertname: StateBehindLog
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 applies entries more slowly than they come'
              runbook_url: docs/operating/alerts.md#statebehindlog
  - name: ClockOff
    interval: 1m
    input_series:
      - series: 'rakit_clock_deviation_seconds{job="rakit",instance="a:9443"}'
        values: '0.5x29 -0.75x60'
      - series: 'rakit_clock_deviation_seconds{job="rakit",instance="b:9443"}'
        values: '-0.5x90'
    alert_rule_test:
      - {eval_time: 33m, alertname: ClockOff, exp_alerts: []}
      - eval_time: 36m
        alertname: ClockOff
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'The clock of a:9443 is 750ms from the others'''
              runbook_url: docs/operating/alerts.md#clockoff
  - name: StatesDiffer
    interval: 1m
    input_series:
      - series: 'rakit_equality_quarantined{job="rakit",instance="a:9443"}'
        values: '0x29 1x60'
      - series: 'rakit_equality_quarantined{job="rakit",instance="b:9443"}'
        values: '0x90'
      - series: 'rakit_equality_differing_nodes{job="rakit",instance="a:9443"}'
        values: '0x90'
      - series: 'rakit_equality_differing_nodes{job="rakit",instance="b:9443"}'
        values: '0x29 1x60'
    alert_rule_test:
      - {eval_time: 29m, alertname: StatesDiffer, exp_alerts: []}
      - eval_time: 31m
        alertname: StatesDiffer
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: critical}
            exp_annotations:
              summary: 'a:9443 knows of a node whose state differs from the others'''
              runbook_url: docs/operating/alerts.md#statesdiffer
          - exp_labels: {job: rakit, instance: 'b:9443', severity: critical}
            exp_annotations:
              summary: 'b:9443 knows of a node whose state differs from the others'''
              runbook_url: docs/operating/alerts.md#statesdiffer
  - name: StatesSplit
    interval: 1m
    input_series:
      - series: 'rakit_equality_split{job="rakit",instance="a:9443"}'
        values: '0x29 1x60'
      - series: 'rakit_equality_split{job="rakit",instance="b:9443"}'
        values: '0x90'
    alert_rule_test:
      - {eval_time: 29m, alertname: StatesSplit, exp_alerts: []}
      - eval_time: 31m
        alertname: StatesSplit
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: critical}
            exp_annotations:
              summary: 'Voters differ and no state has a majority: stop writing'
              runbook_url: docs/operating/alerts.md#statessplit
  - name: PeerFenced
    interval: 1m
    input_series:
      - series: 'rakit_peers_fenced{job="rakit",instance="a:9443"}'
        values: '0x29 1x60'
      - series: 'rakit_peers_fenced{job="rakit",instance="b:9443"}'
        values: '0x90'
    alert_rule_test:
      - {eval_time: 29m, alertname: PeerFenced, exp_alerts: []}
      - eval_time: 31m
        alertname: PeerFenced
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: critical}
            exp_annotations:
              summary: 'A node lost entries that it had acknowledged'
              runbook_url: docs/operating/alerts.md#peerfenced
  - name: LogUnsigned
    interval: 1m
    input_series:
      - series: 'rakit_transparency_entries{job="rakit",instance="a:9443",stage="logged"}'
        values: '10+10x90'
      - series: 'rakit_transparency_entries{job="rakit",instance="a:9443",stage="totalled"}'
        values: '0+10x30 300x60'
    alert_rule_test:
      - {eval_time: 45m, alertname: LogUnsigned, exp_alerts: []}
      - eval_time: 55m
        alertname: LogUnsigned
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'Forms have waited 20 minutes for signed totals'
              runbook_url: docs/operating/alerts.md#logunsigned
  - name: ScrubStands
    interval: 1m
    input_series:
      - series: 'rakit_scrub_passes_total{job="rakit",instance="a:9443"}'
        values: '1x1700'
      - series: 'rakit_scrub_passes_total{job="rakit",instance="b:9443"}'
        values: '1x900 2x800'
      - series: 'process_start_time_seconds{job="rakit",instance="a:9443"}'
        values: '0x1700'
      - series: 'process_start_time_seconds{job="rakit",instance="b:9443"}'
        values: '0x1700'
    alert_rule_test:
      - {eval_time: 1620m, alertname: ScrubStands, exp_alerts: []}
      - eval_time: 1623m
        alertname: ScrubStands
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 has not read its data through for 26 hours'
              runbook_url: docs/operating/alerts.md#scrubstands
  - name: ScannerFailing
    interval: 1m
    input_series:
      - series: 'rakit_scanner_failing{job="rakit",instance="a:9443"}'
        values: '0x4 1x10'
    alert_rule_test:
      - {eval_time: 6m, alertname: ScannerFailing, exp_alerts: []}
      - eval_time: 8m
        alertname: ScannerFailing
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 gets no verdict from its virus scanner and accepts no photos'
              runbook_url: docs/operating/alerts.md#scannerfailing
  - name: BucketFailing
    interval: 1m
    input_series:
      - series: 'rakit_bucket_failing{job="rakit",instance="a:9443"}'
        values: '0x4 1x10'
    alert_rule_test:
      - {eval_time: 6m, alertname: BucketFailing, exp_alerts: []}
      - eval_time: 8m
        alertname: BucketFailing
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 finds a fault in the bucket of photos'
              runbook_url: docs/operating/alerts.md#bucketfailing
  - name: AttachmentsMissing
    interval: 1m
    input_series:
      - series: 'rakit_attachments_missing{job="rakit",instance="a:9443"}'
        values: '0x29 3x100'
      - series: 'rakit_attachments_missing{job="rakit",instance="b:9443"}'
        values: '3x60 0x70'
    alert_rule_test:
      - {eval_time: 88m, alertname: AttachmentsMissing, exp_alerts: []}
      - eval_time: 91m
        alertname: AttachmentsMissing
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 lacks photos that accepted forms name, for an hour now'
              runbook_url: docs/operating/alerts.md#attachmentsmissing
  - name: AttachmentsNearLimit
    interval: 1m
    input_series:
      - series: 'rakit_attachments{job="rakit",instance="a:9443"}'
        values: '800000x3 800001x3'
      - series: 'rakit_attachments_bytes{job="rakit",instance="b:9443"}'
        values: '160000000000x3 160000000001x3'
    alert_rule_test:
      - {eval_time: 3m, alertname: AttachmentsNearLimit, exp_alerts: []}
      - eval_time: 5m
        alertname: AttachmentsNearLimit
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 stores over 80 % of the photos that nodes should hold'
              runbook_url: docs/operating/alerts.md#attachmentsnearlimit
          - exp_labels: {job: rakit, instance: 'b:9443', severity: warning}
            exp_annotations:
              summary: 'b:9443 stores over 80 % of the photos that nodes should hold'
              runbook_url: docs/operating/alerts.md#attachmentsnearlimit
  - name: AttachmentsDamaged
    interval: 1m
    input_series:
      - series: 'rakit_attachments_scrub_errors_total{job="rakit",instance="a:9443"}'
        values: '0x29 1x60'
      - series: 'rakit_attachments_scrub_errors_total{job="rakit",instance="b:9443"}'
        values: '0x90'
      - series: 'rakit_attachments_damaged{job="rakit",instance="a:9443"}'
        values: '0x90'
      - series: 'rakit_attachments_damaged{job="rakit",instance="b:9443"}'
        values: '0x29 1x60'
    alert_rule_test:
      - {eval_time: 29m, alertname: AttachmentsDamaged, exp_alerts: []}
      - eval_time: 32m
        alertname: AttachmentsDamaged
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 found damaged photos: its disk may be going'
              runbook_url: docs/operating/alerts.md#attachmentsdamaged
          - exp_labels: {job: rakit, instance: 'b:9443', severity: warning}
            exp_annotations:
              summary: 'b:9443 found damaged photos: its disk may be going'
              runbook_url: docs/operating/alerts.md#attachmentsdamaged
  - name: DiskNearlyFull
    interval: 1m
    input_series:
      - series: 'rakit_disk_room{job="rakit",instance="a:9443"}'
        values: '0x29 1x60'
      - series: 'rakit_disk_room{job="rakit",instance="b:9443"}'
        values: '2x90'
    alert_rule_test:
      - {eval_time: 33m, alertname: DiskNearlyFull, exp_alerts: []}
      - eval_time: 36m
        alertname: DiskNearlyFull
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 takes no photos for want of room on its disk'
              runbook_url: docs/operating/alerts.md#disknearlyfull
  - name: DiskFull
    interval: 1m
    input_series:
      - series: 'rakit_disk_room{job="rakit",instance="a:9443"}'
        values: '1x29 2x60'
      - series: 'rakit_disk_room{job="rakit",instance="b:9443"}'
        values: '1x90'
    alert_rule_test:
      - {eval_time: 30m, alertname: DiskFull, exp_alerts: []}
      - eval_time: 32m
        alertname: DiskFull
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: critical}
            exp_annotations:
              summary: 'a:9443 has so little room that, with one more like it, forms are refused'
              runbook_url: docs/operating/alerts.md#diskfull
  - name: DiskFillsSoon
    interval: 1m
    input_series:
      - series: 'rakit_disk_free_bytes{job="rakit",instance="a:9443"}'
        values: '100000000x120 99000000-200000x200'
      - series: 'rakit_disk_free_bytes{job="rakit",instance="b:9443"}'
        values: '100000000x330'
    alert_rule_test:
      - {eval_time: 210m, alertname: DiskFillsSoon, exp_alerts: []}
      - eval_time: 240m
        alertname: DiskFillsSoon
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 will have filled its disk within eight hours at this pace'
              runbook_url: docs/operating/alerts.md#diskfillssoon
  - name: DiskSlow
    interval: 1m
    input_series:
      - series: 'rakit_log_fsync_duration_seconds_bucket{job="rakit",instance="a:9443",le="0.05"}'
        values: '0+600x29 17400x60'
      - series: 'rakit_log_fsync_duration_seconds_bucket{job="rakit",instance="a:9443",le="0.1"}'
        values: '0+600x90'
      - series: 'rakit_log_fsync_duration_seconds_bucket{job="rakit",instance="a:9443",le="+Inf"}'
        values: '0+600x90'
      - series: 'rakit_log_fsync_duration_seconds_bucket{job="rakit",instance="b:9443",le="0.05"}'
        values: '0+600x90'
      - series: 'rakit_log_fsync_duration_seconds_bucket{job="rakit",instance="b:9443",le="0.1"}'
        values: '0+600x90'
      - series: 'rakit_log_fsync_duration_seconds_bucket{job="rakit",instance="b:9443",le="+Inf"}'
        values: '0+600x90'
    alert_rule_test:
      - {eval_time: 38m, alertname: DiskSlow, exp_alerts: []}
      - eval_time: 50m
        alertname: DiskSlow
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'One flush in a hundred at a:9443 takes more than 99.5ms'
              runbook_url: docs/operating/alerts.md#diskslow
  - name: OfficersFail
    interval: 1m
    input_series:
      - series: 'rakit_http_requests_total{job="rakit",instance="a:9443",listener="officer",status="2xx"}'
        values: '0+100x90'
      - series: 'rakit_http_requests_total{job="rakit",instance="a:9443",listener="officer",status="5xx"}'
        values: '0+1x29 29+2x60'
      - series: 'rakit_http_requests_total{job="rakit",instance="a:9443",listener="public",status="5xx"}'
        values: '0+100x90'
    alert_rule_test:
      - {eval_time: 34m, alertname: OfficersFail, exp_alerts: []}
      - eval_time: 40m
        alertname: OfficersFail
        exp_alerts:
          - exp_labels: {job: rakit, severity: critical}
            exp_annotations:
              summary: 'More than one in a hundred of the officers'' requests fails'
              runbook_url: docs/operating/alerts.md#officersfail
  - name: OfficersSlow
    interval: 1m
    input_series:
      - series: 'rakit_http_request_duration_seconds_bucket{job="rakit",instance="a:9443",listener="officer",kind="write",le="1"}'
        values: '0+600x29 17400x60'
      - series: 'rakit_http_request_duration_seconds_bucket{job="rakit",instance="a:9443",listener="officer",kind="write",le="2.5"}'
        values: '0+600x90'
      - series: 'rakit_http_request_duration_seconds_bucket{job="rakit",instance="a:9443",listener="officer",kind="write",le="+Inf"}'
        values: '0+600x90'
    alert_rule_test:
      - {eval_time: 34m, alertname: OfficersSlow, exp_alerts: []}
      - eval_time: 45m
        alertname: OfficersSlow
        exp_alerts:
          - exp_labels: {job: rakit, severity: warning}
            exp_annotations:
              summary: 'One write of officers in a hundred takes more than a second'
              runbook_url: docs/operating/alerts.md#officersslow
  - name: OfficersShed
    interval: 1m
    input_series:
      - series: 'rakit_http_connections_shed_total{job="rakit",instance="a:9443",listener="officer"}'
        values: '0x29 0+5x60'
      - series: 'rakit_http_connections_shed_total{job="rakit",instance="b:9443",listener="officer"}'
        values: '0x29 5x60'
      - series: 'rakit_http_connections_shed_total{job="rakit",instance="b:9443",listener="public"}'
        values: '0+9x90'
    alert_rule_test:
      - {eval_time: 32m, alertname: OfficersShed, exp_alerts: []}
      - eval_time: 45m
        alertname: OfficersShed
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', listener: officer, severity: warning}
            exp_annotations:
              summary: 'a:9443 turns officers'' connections away'
              runbook_url: docs/operating/alerts.md#officersshed
  - name: ProposalsRefused
    interval: 1m
    input_series:
      - series: 'rakit_proposals_refused_total{job="rakit",instance="a:9443"}'
        values: '0x29 0+5x60'
      - series: 'rakit_proposals_refused_total{job="rakit",instance="b:9443"}'
        values: '7x90'
    alert_rule_test:
      - {eval_time: 29m, alertname: ProposalsRefused, exp_alerts: []}
      - eval_time: 33m
        alertname: ProposalsRefused
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', severity: warning}
            exp_annotations:
              summary: 'a:9443 refuses forms because those before them are not written in time'
              runbook_url: docs/operating/alerts.md#proposalsrefused
  - name: SmsGatewaySilent
    interval: 1m
    input_series:
      - series: 'rakit_sms_report_age_seconds{job="rakit",instance="a:9443",gateway="g"}'
        values: '5x5 65+60x10'
    alert_rule_test:
      - {eval_time: 6m, alertname: SmsGatewaySilent, exp_alerts: []}
      - eval_time: 9m
        alertname: SmsGatewaySilent
        exp_alerts:
          - exp_labels: {job: rakit, gateway: g, severity: warning}
            exp_annotations:
              summary: 'The SMS gateway g does not report'
              runbook_url: docs/operating/alerts.md#smsgatewaysilent
  - name: SmsWaiting
    interval: 1m
    input_series:
      - series: 'rakit_sms_waiting_seconds{job="rakit",instance="a:9443",gateway="g"}'
        values: '0+60x30'
    alert_rule_test:
      - {eval_time: 15m, alertname: SmsWaiting, exp_alerts: []}
      - eval_time: 18m
        alertname: SmsWaiting
        exp_alerts:
          - exp_labels: {job: rakit, gateway: g, severity: warning}
            exp_annotations:
              summary: 'Messages have waited 15 minutes at the SMS gateway g'
              runbook_url: docs/operating/alerts.md#smswaiting
  - name: SmsAnswersWaiting
    interval: 1m
    input_series:
      - series: 'rakit_sms_answers_waiting_seconds{job="rakit",instance="a:9443",gateway="g"}'
        values: '0+60x30'
    alert_rule_test:
      - {eval_time: 15m, alertname: SmsAnswersWaiting, exp_alerts: []}
      - eval_time: 18m
        alertname: SmsAnswersWaiting
        exp_alerts:
          - exp_labels: {job: rakit, gateway: g, severity: warning}
            exp_annotations:
              summary: 'Answers have waited 15 minutes at the SMS gateway g'
              runbook_url: docs/operating/alerts.md#smsanswerswaiting
  - name: SmsRejected
    interval: 1m
    input_series:
      - series: 'rakit_sms_rejected_total{job="rakit",instance="a:9443",gateway="g"}'
        values: '0+1x40 50+10x30'
      - series: 'rakit_sms_accepted_total{job="rakit",instance="a:9443",gateway="g"}'
        values: '0+2x70'
    alert_rule_test:
      - {eval_time: 40m, alertname: SmsRejected, exp_alerts: []}
      - eval_time: 60m
        alertname: SmsRejected
        exp_alerts:
          - exp_labels: {job: rakit, gateway: g, severity: warning}
            exp_annotations:
              summary: 'The SMS gateway g gets more rejected messages than accepted ones'
              runbook_url: docs/operating/alerts.md#smsrejected
  - name: SmsDropped
    interval: 1m
    input_series:
      - series: 'rakit_sms_dropped_total{job="rakit",instance="a:9443",gateway="g"}'
        values: '0x29 1x40'
    alert_rule_test:
      - {eval_time: 29m, alertname: SmsDropped, exp_alerts: []}
      - eval_time: 31m
        alertname: SmsDropped
        exp_alerts:
          - exp_labels: {job: rakit, gateway: g, severity: warning}
            exp_annotations:
              summary: 'The SMS gateway g drops answers or messages'
              runbook_url: docs/operating/alerts.md#smsdropped
      - {eval_time: 50m, alertname: SmsDropped, exp_alerts: []}
  - name: CertificateEndsSoon
    interval: 1m
    input_series:
      - series: 'rakit_certificate_end_time_seconds{job="rakit",instance="a:9443",certificate="peer"}'
        values: '2595600x200'
      - series: 'rakit_certificate_end_time_seconds{job="rakit",instance="b:9443",certificate="peer"}'
        values: '9000000x200'
    alert_rule_test:
      - {eval_time: 119m, alertname: CertificateEndsSoon, exp_alerts: []}
      - eval_time: 122m
        alertname: CertificateEndsSoon
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', certificate: peer, severity: warning}
            exp_annotations:
              summary: 'The certificate "peer" of a:9443 ends in 29d 22h 58m 0s'
              runbook_url: docs/operating/alerts.md#certificateendssoon
  - name: CertificateEnds
    interval: 1m
    input_series:
      - series: 'rakit_certificate_end_time_seconds{job="rakit",instance="a:9443",certificate="server"}'
        values: '262800x200'
      - series: 'rakit_certificate_end_time_seconds{job="rakit",instance="b:9443",certificate="server"}'
        values: '2595600x200'
    alert_rule_test:
      - {eval_time: 69m, alertname: CertificateEnds, exp_alerts: []}
      - eval_time: 72m
        alertname: CertificateEnds
        exp_alerts:
          - exp_labels: {job: rakit, instance: 'a:9443', certificate: server, severity: critical}
            exp_annotations:
              summary: 'The certificate "server" of a:9443 ends within three days, or has ended'
              runbook_url: docs/operating/alerts.md#certificateends
  - name: BackupBehind
    interval: 1m
    input_series:
      - series: 'rakit_backup_lag_seconds{job="rakit",instance="a:9443"}'
        values: '1 1 1 1 61 121'
      - series: 'rakit_backup_lag_seconds{job="rakit",instance="b:9443"}'
        values: '1 61 121 181 241 301'
      - series: 'rakit_backup_lag_seconds{job="rakit",instance="c:9443"}'
        values: '1x5'
      - series: 'rakit_leader_age_seconds{job="rakit",instance="a:9443"}'
        values: '0x5'
      - series: 'rakit_leader_age_seconds{job="rakit",instance="b:9443"}'
        values: '0x5'
      - series: 'rakit_leader_age_seconds{job="rakit",instance="c:9443"}'
        values: '0+60x5'
    alert_rule_test:
      - {eval_time: 3m, alertname: BackupBehind, exp_alerts: []}
      - eval_time: 5m
        alertname: BackupBehind
        exp_alerts:
          - exp_labels: {job: rakit, severity: critical}
            exp_annotations:
              summary: 'The continuous backup is over a minute behind'
              runbook_url: docs/operating/alerts.md#backupbehind
  - name: BackupOld
    interval: 1m
    input_series:
      - series: 'rakit_backup_last_stored_time_seconds{job="rakit",instance="a:9443"}'
        values: '0x1700'
      - series: 'rakit_backup_last_stored_time_seconds{job="rakit",instance="b:9443"}'
        values: '0x59 3600x300 0x1400'
    alert_rule_test:
      - {eval_time: 1558m, alertname: BackupOld, exp_alerts: []}
      - eval_time: 1563m
        alertname: BackupOld
        exp_alerts:
          - exp_labels: {job: rakit, severity: warning}
            exp_annotations:
              summary: 'The newest backup is more than a day old'
              runbook_url: docs/operating/alerts.md#backupold
  - name: LevelLagging
    interval: 1m
    input_series:
      - series: 'rakit_level_newest{job="rakit",instance="a:9443"}'
        values: '1x29 2x4500'
      - series: 'rakit_level_newest{job="rakit",instance="b:9443"}'
        values: '2x4600'
      - series: 'rakit_level{job="rakit",instance="a:9443"}'
        values: '1x4600'
      - series: 'rakit_level{job="rakit",instance="b:9443"}'
        values: '1x4600'
    alert_rule_test:
      - {eval_time: 4349m, alertname: LevelLagging, exp_alerts: []}
      - eval_time: 4351m
        alertname: LevelLagging
        exp_alerts:
          - exp_labels: {job: rakit, severity: warning}
            exp_annotations:
              summary: 'Every node knows a newer feature level than the one in force'
              runbook_url: docs/operating/alerts.md#levellagging
  - name: ReleasesMixed
    interval: 1m
    input_series:
      - series: 'rakit_build_info{job="rakit",instance="a:9443",release="0.1.0"}'
        values: '1x29 _x1500'
      - series: 'rakit_build_info{job="rakit",instance="a:9443",release="0.2.0"}'
        values: '_x29 1x1500'
      - series: 'rakit_build_info{job="rakit",instance="b:9443",release="0.1.0"}'
        values: '1x1600'
    alert_rule_test:
      - {eval_time: 1468m, alertname: ReleasesMixed, exp_alerts: []}
      - eval_time: 1475m
        alertname: ReleasesMixed
        exp_alerts:
          - exp_labels: {job: rakit, severity: warning}
            exp_annotations:
              summary: 'Nodes have run different releases for a day'
              runbook_url: docs/operating/alerts.md#releasesmixed
  - name: MajorityNotReady, when no node is left to say so
    interval: 1m
    input_series:
      - series: 'rakit_ready{job="rakit",instance="a:9443",listener="officer"}'
        values: '1x29'
      - series: 'rakit_ready{job="rakit",instance="b:9443",listener="officer"}'
        values: '1x29'
      - series: 'rakit_members{job="rakit",instance="a:9443",role="voter"}'
        values: '3x29'
    alert_rule_test:
      - {eval_time: 29m, alertname: MajorityNotReady, exp_alerts: []}
      - eval_time: 40m
        alertname: MajorityNotReady
        exp_alerts:
          - exp_labels: {listener: officer, severity: critical}
            exp_annotations:
              summary: 'No majority of the voters is ready for officers: forms are not taken'
              runbook_url: docs/operating/alerts.md#majoritynotready
  - name: MajorityNotReady, when only a learner is left to make up the majority
    interval: 1m
    input_series:
      - series: 'rakit_ready{job="rakit",instance="a:9443",listener="officer"}'
        values: '1x60'
      - series: 'rakit_ready{job="rakit",instance="b:9443",listener="officer"}'
        values: '1x29 0x30'
      - series: 'rakit_ready{job="rakit",instance="d:9443",listener="officer"}'
        values: '1x60'
      - series: 'rakit_build_info{job="rakit",instance="d:9443",role="learner"}'
        values: '1x60'
      - series: 'rakit_members{job="rakit",instance="a:9443",role="voter"}'
        values: '3x60'
    alert_rule_test:
      - {eval_time: 29m, alertname: MajorityNotReady, exp_alerts: []}
      - eval_time: 40m
        alertname: MajorityNotReady
        exp_alerts:
          - exp_labels: {job: rakit, severity: critical}
            exp_annotations:
              summary: 'No majority of the voters is ready for officers: forms are not taken'
              runbook_url: docs/operating/alerts.md#majoritynotready
  - name: HeartbeatsUnanswered, when a node is away anyway
    interval: 1m
    input_series:
      - series: 'rakit_raft_heartbeats_total{job="rakit",instance="a:9443"}'
        values: '0+2000x90'
      - series: 'rakit_raft_heartbeats_total{job="rakit",instance="b:9443"}'
        values: '0x90'
      - series: 'rakit_raft_heartbeats_unanswered_total{job="rakit",instance="a:9443"}'
        values: '0x29 0+100x60'
      - series: 'rakit_raft_heartbeats_unanswered_total{job="rakit",instance="b:9443"}'
        values: '0x90'
      - series: 'up{job="rakit",instance="a:9443"}'
        values: '1x90'
      - series: 'up{job="rakit",instance="b:9443"}'
        values: '0x90'
    alert_rule_test:
      - {eval_time: 60m, alertname: HeartbeatsUnanswered, exp_alerts: []}
  - name: LogUnsigned, when a rehearsal has ended and forms keep coming
    interval: 1m
    input_series:
      - series: 'rakit_transparency_entries{job="rakit",instance="a:9443",stage="logged"}'
        values: '5000x29 10+10x60'
      - series: 'rakit_transparency_entries{job="rakit",instance="a:9443",stage="totalled"}'
        values: '5000x29 0+10x60'
    alert_rule_test:
      - {eval_time: 40m, alertname: LogUnsigned, exp_alerts: []}
      - {eval_time: 55m, alertname: LogUnsigned, exp_alerts: []}
  - name: NodeRestarts and DescriptorsNearlyOut, for another program
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{job="grafana",instance="a:3000"}'
        values: '0+60x60'
      - series: 'process_open_fds{job="grafana",instance="a:3000"}'
        values: '99x60'
      - series: 'process_max_fds{job="grafana",instance="a:3000"}'
        values: '100x60'
    alert_rule_test:
      - {eval_time: 30m, alertname: NodeRestarts, exp_alerts: []}
      - {eval_time: 30m, alertname: DescriptorsNearlyOut, exp_alerts: []}
  - name: NodeDown and MajorityNotReady, when a second cluster is lost
    interval: 1m
    input_series:
      - series: 'up{job="rakit",instance="a:9443"}'
        values: '1x60'
      - series: 'rakit_ready{job="rakit",instance="a:9443",listener="officer"}'
        values: '1x60'
      - series: 'up{job="rakit-cluster-jabar",instance="b:9443"}'
        values: '1x29 0x30'
      - series: 'rakit_ready{job="rakit-cluster-jabar",instance="b:9443",listener="officer"}'
        values: '1x29 stale'
    alert_rule_test:
      - {eval_time: 29m, alertname: MajorityNotReady, exp_alerts: []}
      - eval_time: 33m
        alertname: MajorityNotReady
        exp_alerts:
          - exp_labels: {job: rakit-cluster-jabar, severity: critical}
            exp_annotations:
              summary: 'No majority of the voters is ready for officers: forms are not taken'
              runbook_url: docs/operating/alerts.md#majoritynotready
      - eval_time: 33m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {job: rakit-cluster-jabar, instance: 'b:9443', severity: warning}
            exp_annotations:
              summary: 'b:9443 does not answer'
              runbook_url: docs/operating/alerts.md#nodedown
