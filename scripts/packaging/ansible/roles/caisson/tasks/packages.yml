- name: Create a private directory for the packages
  ansible.builtin.file:
    path: "{{ caisson_cache }}"
    state: directory
    mode: "0700"

- name: Copy the packages
  ansible.builtin.copy:
    src: "{{ (caisson_server_packages if item.name == 'caisson' else caisson_cli_packages)[0] }}"
    dest: "{{ caisson_cache }}/{{ item.name }}.deb"
    mode: "0600"
  diff: false
  loop: "{{ caisson_machine.outdated }}"
  loop_control:
    label: "{{ item.name }}"

# Ansible's module apt cannot check a package that is not on the machine yet. A new machine may still be installing its
# automatic updates, so apt waits for their lock.
- name: Install the packages
  caisson_change:
    commands:
      - apt-get update
      - >-
        apt-get install --yes --no-remove -o DPkg::Lock::Timeout={{ caisson_wait_seconds | int }}
        -o DPkg::Options::=--force-confold
        {% for package in caisson_machine.outdated %}{{ caisson_cache }}/{{ package.name }}.deb {% endfor %}
      # The playbook of 0.11 kept these copies.
      - rm -f {{ caisson_cache }}/registry.crt {{ caisson_cache }}/registry.key
      # A node that cannot start would block systemctl forever.
      - systemctl enable --now --no-block caisson
    changes: "{{ caisson_machine.outdated | map(attribute='change') | list }}"
