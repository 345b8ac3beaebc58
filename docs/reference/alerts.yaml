# Alert rules for Prometheus. They need a scrape of all hosts with an operator's token of the role metrics.
groups:
  - name: vcn
    rules:
      - alert: NoLeader
        expr: sum(vcn_leader) < 1 or absent(vcn_leader)
        for: 2m
        annotations:
          summary: No host leads, or none answers. Run vcnctl doctor.
      - alert: HostLost
        expr: vcn_hosts{status="dead"} > 0
        for: 5m
        annotations:
          summary: A host is dead. vcnctl doctor names it.
      - alert: IdentifiersRunOut
        expr: vcn_pool_free / vcn_pool_size < 0.1
        annotations:
          summary: Less than a tenth of the pool {{ $labels.kind }} is free. Run vcnctl pool add.
      - alert: StorageRunsOut
        expr: vcn_host_free_storage_bytes / vcn_host_storage_bytes < 0.1
        for: 10m
        annotations:
          summary: Less than a tenth of the storage of {{ $labels.host }} is free. Add storage, or run vcnctl volume move.
      - alert: BackupsDamaged
        expr: vcn_backup_repository_damaged == 1
        annotations:
          summary: The repository of backups is damaged. Run vcnctl storage check --last.
      - alert: BackupsUnchecked
        expr: vcn_backup_repository_unread_seconds > 14 * 86400
        for: 1h
        annotations:
          summary: No part of the repository of backups was read for two weeks. Run vcnctl doctor.
      - alert: TokenExpires
        expr: vcn_token_expiring == 1
        annotations:
          summary: A token of the site expires soon, or has expired. Run vcnctl token create --replaces {{ $labels.token }}, or revoke it.
      - alert: HypervisorSilent
        expr: vcn_meters_up == 0
        for: 5m
        annotations:
          summary: The hypervisor of {{ $labels.instance }} does not answer. Check libvirtd there.
      - alert: ProvisioningSlow
        expr: vcn_provisioning_seconds{quantile="0.9"} > 600
        annotations:
          summary: One cluster in ten needs over ten minutes to become ready. Look for the slow step in vcnctl events.
      - alert: NodesLackUpdates
        expr: max by (project, cluster) (vcn_node_updates_missing_seconds) > 30 * 86400
        for: 1h
        annotations:
          summary: Nodes of {{ $labels.cluster }} have lacked an update for 30 days. Run vcnctl image updates {{ $labels.cluster }} --project {{ $labels.project }}.
      - alert: UpdatesUnchecked
        expr: max by (project, cluster) (vcn_node_updates_unchecked_seconds) > 45 * 86400
        for: 1h
        annotations:
          summary: vcn has not looked for updates of {{ $labels.cluster }} for 45 days. Run vcnctl image list, and check the policy freshImages.
