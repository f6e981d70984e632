# Alert rules for the gauges of `menagerie apps --prometheus-file`. See docs/guides/applications.md.
# They expect the command to run every minute. Adjust the three ages to your queues and schedules.
groups:
  - name: menagerie-applications
    rules:
      - alert: MenagerieDeadLetters
        expr: menagerie_app_queue_dead_letters > 0
        labels:
          severity: warning
        annotations:
          summary: The queue {{ $labels.path }} has {{ $value }} dead letters
          description: List them with menagerie apps dead. Fix the cause, and then retry or discard them.
      - alert: MenagerieQueueStalled
        expr: menagerie_app_queue_oldest_waiting_age_seconds > 900 unless menagerie_app_queue_paused == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A job in {{ $labels.path }} has waited for more than 15 minutes
          description: The queue has no workers or too few, its jobs keep failing, or a quota is full. Run menagerie apps.
      - alert: MenagerieQueueJobStuck
        expr: menagerie_app_queue_oldest_taken_age_seconds > 900
        labels:
          severity: warning
        annotations:
          summary: A job in {{ $labels.path }} has been taken for more than 15 minutes
          description: Its handler may hang. The dashboard shows its worker. Restart that worker, and set timeoutMs.
      - alert: MenagerieScheduledJobOverrunning
        expr: menagerie_app_job_overrunning == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The current run of {{ $labels.path }} has made a due time skip
          description: It hangs, or is too slow for its schedule. menagerie apps shows its machine.
      - alert: MenagerieScheduledJobFailed
        expr: menagerie_app_job_last_run_failed == 1
        labels:
          severity: warning
        annotations:
          summary: The last run of {{ $labels.path }} failed or was lost
          description: menagerie apps shows its error and its machine.
      - alert: MenagerieScheduledJobOverdue
        expr: menagerie_app_job_last_run_age_seconds > 26 * 3600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.path }} has not started for 26 hours"
          description: Check that its scheduler runs, and that no earlier run hangs.
      - alert: MenagerieGroupWithoutWorkers
        expr: menagerie_app_group_workers == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The partition group {{ $labels.path }} has no workers
          description: None of its partitions is being handled. Start its workers, or delete its path if it is obsolete.
      - alert: MenageriePartitionsWithoutOwner
        expr: menagerie_app_group_unowned_partitions > 0 unless menagerie_app_group_workers == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.path }} have no owner"
          description: Their handlers fail, or their workers do not respond. The dashboard lists them first.
      - alert: MenageriePartitionHandlerFailing
        # The average ignores a single failure, and bridges the time in which a failing partition moves.
        expr: avg_over_time(menagerie_app_group_failing_workers[10m]) > 0.25
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: A handler of {{ $labels.path }} keeps failing
          description: menagerie apps shows the partition and its error.
      - alert: MenagerieServiceWithoutInstances
        expr: menagerie_app_service_instances == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The service {{ $labels.path }} has no instances
          description: Start an instance, or delete the path if the service is obsolete.
      - alert: MenagerieServiceVanished
        # Critical, unless MenagerieServiceWithoutInstances has fired since the service last had an instance.
        expr: >-
          (max_over_time(menagerie_app_service_instances[6h]) unless menagerie_app_service_instances)
          and ignoring (kind, path) menagerie_apps_search_complete == 1
          unless ignoring (alertname, alertstate, severity) (
            max_over_time(timestamp(ALERTS{alertname="MenagerieServiceWithoutInstances",alertstate="firing"})[7h:1m])
            unless ignoring (alertname, alertstate, severity) (
              max_over_time(timestamp(menagerie_app_service_instances > 0)[6h:1m])
              > ignoring (alertname, alertstate, severity)
              max_over_time(timestamp(ALERTS{alertname="MenagerieServiceWithoutInstances",alertstate="firing"})[7h:1m])
            )
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The service {{ $labels.path }} has disappeared
          description: >-
            The servers delete the path of a Curator service soon after its last instance has gone. Start an instance.
            If you have retired the service, silence this alert, which ends after six hours.
      - alert: MenagerieServiceVanished
        # The rest: deleting the path is what the alert for a service without instances advises.
        expr: >-
          (max_over_time(menagerie_app_service_instances[6h]) unless menagerie_app_service_instances)
          and ignoring (kind, path) menagerie_apps_search_complete == 1
          unless ignoring (alertname, alertstate, severity)
          ALERTS{alertname="MenagerieServiceVanished",severity="critical"}
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The service {{ $labels.path }} has disappeared after it had no instances
          description: >-
            Start an instance. If you have retired the service, silence this alert, which ends after six hours.
      - alert: MenagerieConfigurationInvalid
        expr: menagerie_app_configuration_invalid == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.path }} violates its JSON Schema, or cannot be checked against it"
          description: >-
            Running instances keep their old value, but the next one may fail to start. menagerie apps names the field.
            Correct the value or the schema, or undo the change.
      - alert: MenagerieApplicationSearchIncomplete
        expr: menagerie_apps_search_complete == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The search for applications below {{ $labels.root }} was cut short, denied or has failed
          description: Problems may go unnoticed. Run menagerie apps to see why.
      - alert: MenagerieApplicationSearchStale
        expr: time() - menagerie_apps_search_timestamp_seconds > 600
        labels:
          severity: warning
        annotations:
          summary: The gauges for {{ $labels.root }} are more than 10 minutes old
          description: Check the timer or the crontab that runs menagerie apps.
      - alert: MenagerieApplicationGaugesMissing
        # The second part notices the loss of one file among several.
        expr: >-
          absent(menagerie_apps_search_complete)
          or (max_over_time(menagerie_apps_search_complete[6h]) unless menagerie_apps_search_complete)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The gauges of menagerie apps{{ with $labels.root }} for {{ . }}{{ end }} are missing
          description: >-
            No other alert can fire for these applications. Check that node_exporter runs and can read the file. If you
            have removed one of several files or changed its labels, silence this alert, which ends after six hours.
