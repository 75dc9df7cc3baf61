- name: Wait until the cluster can spare a node
  ansible.builtin.command: caisson status
  register: caisson_health
  changed_when: false
  until: caisson_health.rc == 0
  retries: "{{ caisson_wait_seconds | int // 3 }}"
  delay: 3
