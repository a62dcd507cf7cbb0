# Rules for Prometheus. docs/operations/operations.md says of each what it means, and what to do: see `runbook`.
# Have Prometheus scrape all members, at least once a minute: figures of members are compared.
groups:
  - name: gyre
    rules:
      - alert: GyreClusterDown
        # Targets that once were members, and none answers. A cluster whose targets are gone was taken down.
        expr: >
          (
            group by (namespace, job, cluster, exported_cluster) (last_over_time(gyre_alone[1h]) and on (namespace, job, instance) up == 0)
            or group by (namespace, job, cluster, exported_cluster) (ALERTS_FOR_STATE{alertname="GyreClusterDown"}) and on (namespace, job) up == 0
          )
          unless group by (namespace, job, cluster, exported_cluster) (gyre_alone)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'No member of the cluster answers'
          runbook: docs/operations/operations.md#gyreclusterdown
      - alert: GyreMembersFaulty
        # Members that were restarted have never heard of an earlier death. So the alert goes by its own series, too,
        # until a member says that it is over, or a day has passed. Who answers Prometheus is not dead, but cut off.
        expr: >
          (
            max by (namespace, job, cluster, exported_cluster, member) (gyre_member_down) == 1
            or max by (namespace, job, cluster, exported_cluster, member) (ALERTS_FOR_STATE{alertname="GyreMembersFaulty"}) > time() - 86400
            unless max by (namespace, job, cluster, exported_cluster, member) (gyre_member_down) == 0
          )
          unless max by (namespace, job, cluster, exported_cluster, member) (label_replace(gyre_info, "member", "$1", "id", "(.+)"))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.member }} is dead: start it, or forget it'
          runbook: docs/operations/operations.md#gyremembersfaulty
      - alert: GyreViewsDiffer
        # More members answer than any of them has seen: the cluster is cut apart. Or one has always seen more than
        # another. Members that have started or ended meanwhile do not count: they answer at different moments. Or a
        # member itself keeps meeting one that sees other members.
        expr: >
          count by (namespace, job, cluster, exported_cluster) (gyre_alone and gyre_alone offset 3m)
          > max by (namespace, job, cluster, exported_cluster) (max_over_time(gyre_members{state="alive"}[3m]))
          or
          max by (namespace, job, cluster, exported_cluster) (min_over_time(gyre_members{state="alive"}[10m]) and gyre_members and gyre_members offset 10m)
          > min by (namespace, job, cluster, exported_cluster) (max_over_time(gyre_members{state="alive"}[10m]) and gyre_members and gyre_members offset 10m)
          or
          max by (namespace, job, cluster, exported_cluster) (gyre_trouble{code="VIEWS_DIFFER"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Members see different clusters: the network is split'
          runbook: docs/operations/operations.md#gyreviewsdiffer
      - alert: GyreAlone
        expr: >
          (gyre_alone == 1) * ignoring (member, id, version) group_left (member) label_replace(gyre_info, "member", "$1", "id", "(.+)")
          or ignoring (member) gyre_alone == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.member }} ({{ $labels.instance }}) reaches no other member'
          runbook: docs/operations/operations.md#gyrealone
      - alert: GyreSlow
        expr: >
          (gyre_health_score > 2) * ignoring (member, id, version) group_left (member) label_replace(gyre_info, "member", "$1", "id", "(.+)")
          or ignoring (member) gyre_health_score > 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.member }} ({{ $labels.instance }}) is slow, or badly connected'
          runbook: docs/operations/operations.md#gyreslow
      - alert: GyreSlotsUnowned
        # Members that have just started do not know all owners yet.
        expr: >
          max by (namespace, job, cluster, exported_cluster, ring)
          (min_over_time(gyre_ring_slots_unowned[2m]) and gyre_ring_slots_unowned and gyre_ring_slots_unowned offset 2m) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Slots of the ring {{ $labels.ring }} have no owner: no member does their work'
          runbook: docs/operations/operations.md#gyreslotsunowned
      - alert: GyreTwoOwners
        # Members answer one after the other, so slots that move count twice: it is judged once none has moved for 2 minutes.
        expr: >
          sum by (namespace, job, cluster, exported_cluster, ring) (gyre_ring_slots)
          > max by (namespace, job, cluster, exported_cluster, ring) (gyre_ring_size)
          unless sum by (namespace, job, cluster, exported_cluster, ring) (gyre_ring_slots_acquired_total)
          != sum by (namespace, job, cluster, exported_cluster, ring) (gyre_ring_slots_acquired_total offset 2m)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Slots of the ring {{ $labels.ring }} have two owners: their work is done twice'
          runbook: docs/operations/operations.md#gyretwoowners
      - alert: GyreDetour
        expr: >
          max by (namespace, job, cluster, exported_cluster, code, member) (gyre_member_fault) > 0
          or on (namespace, job, cluster, exported_cluster, code)
          max by (namespace, job, cluster, exported_cluster, code) (gyre_network_faults) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The network of {{ $labels.member }} is broken ({{ $labels.code }})'
          runbook: docs/operations/operations.md#gyredetour
      - alert: GyreFlapping
        # It was restarted three times, has died and come back twice, or was suspected again and again while it lived.
        expr: >
          max by (namespace, job, cluster, exported_cluster, member) (
            changes(gyre_start_time_seconds[15m]) > 2
            or changes(gyre_member_down[15m]) > 2
            or (increase(gyre_refutations_total[10m]) > 15)
            * ignoring (member, id, version) group_left (member) label_replace(gyre_info, "member", "$1", "id", "(.+)")
          )
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.member }} comes and goes, or is suspected again and again'
          runbook: docs/operations/operations.md#gyreflapping
