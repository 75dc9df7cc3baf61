# With --check, a cluster that lacks nodes cannot become healthy.
- name: Wait until the cluster can spare a node
  ansible.builtin.command: caisson status
  register: caisson_health
  check_mode: false
  changed_when: false
  until: caisson_health.rc == 0
  retries: "{{ caisson_wait_seconds | int // 3 }}"
  delay: 3
  when: not ansible_check_mode or (caisson_cluster.is_complete and caisson_cluster.unconfigured == [])
