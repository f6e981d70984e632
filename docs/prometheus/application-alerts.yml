# Alert rules for the gauges of `menagerie apps --prometheus-file`. See docs/guides/applications.md.
# They expect the command to run every minute. Adjust the two ages to your queues and schedules.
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
        expr: menagerie_app_queue_oldest_waiting_age_seconds > 900
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A job in {{ $labels.path }} has waited for more than 15 minutes
          description: The queue has no workers or too few, or its jobs keep failing.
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
        # The record of a failure ends each time that its handler is started again.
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
        expr: >-
          (max_over_time(menagerie_app_service_instances[6h]) unless menagerie_app_service_instances)
          and on (job, instance, root) menagerie_apps_search_complete == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The service {{ $labels.path }} has disappeared
          description: The servers delete the path of a Curator service soon after its last instance has gone.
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
