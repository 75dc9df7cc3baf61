- name: Read the machines
  ansible.builtin.import_tasks: state.yml

- name: Compare the inventory with the machines
  ansible.builtin.import_tasks: refuse.yml
  vars:
    caisson_member: "{{ caisson_cluster.members[caisson_machine.node] | default({}) }}"
    caisson_is_backup_host: "{{ inventory_hostname == caisson_backup_host }}"
    caisson_checks:
      - holds: "{{ caisson_machine.host_name not in caisson_cluster.shared_host_names }}"
        message: Several machines have the host name {{ caisson_machine.host_name }}. Give each its own.
      - holds: "{{ caisson_machine.host != '' }}"
        message: This machine has no IPv4 address. Set its caisson_address.
      - holds: "{{ caisson_machine.later == [] }}"
        message: >-
          This machine has {{ caisson_machine.later | join(' and ') }}, and {{ caisson_package_folder }} has an earlier
          version. The playbook does not downgrade, so replace the packages in that folder.
      - holds: "{{ caisson_cluster.servers | length >= 2 }}"
        message: At least two machines must store content. Remove caisson_witness from some of them.
      - holds: "{{ not caisson_machine.wants_witness or caisson_member.is_witness | default(true) }}"
        message: >-
          {{ caisson_machine.node }} is a server, and cannot become a witness. Remove its caisson_witness, or run
          `caisson node delete {{ caisson_machine.node }}` first.
      # A machine that joins would get a certificate that clients do not trust.
      - holds: "{{ not caisson_machine.has_certificate or caisson_certificate != '' or caisson_acme | length > 0 }}"
        message: This machine has a certificate from another CA than the cluster's. Set caisson_certificate and caisson_key.
      - holds: "{{ not caisson_cluster.has_acme or caisson_machine.has_acme or caisson_acme | length > 0 }}"
        message: The other nodes use ACME. Set caisson_acme to their settings, so that this machine gets them too.
      - holds: "{{ not caisson_machine.has_acme or caisson_certificate == '' }}"
        message: >-
          This node uses ACME. Remove the certificate {{ caisson_certificate }}, or else the section `acme` from
          /etc/caisson/caisson.yaml on all machines.
      # An earlier version may lack an option.
      - holds: "{{ caisson_machine.tls_refusal == '' or caisson_machine.outdated != [] }}"
        message: "{{ caisson_machine.tls_refusal }}"
      - holds: "{{ caisson_backup_host in caisson_hosts }}"
        message: Set caisson_backup_host to one of {{ caisson_hosts | join(', ') }}.
      - holds: "{{ not caisson_is_backup_host or caisson_backup_place | string is match('/.|rclone:.') }}"
        message: >-
          Set caisson_backup_place to where the nightly backups go: a directory on mounted storage, such as
          /mnt/backup/caisson, or rclone:REMOTE:PATH.{{ ' So far, they go to ' ~ caisson_machine.backup.directory ~ '.'
          if caisson_machine.backup.directory else '' }}
      - holds: "{{ not caisson_is_backup_host or not caisson_machine.backup.has_other_files }}"
        message: "{{ caisson_backup_place }} has other files. Set caisson_backup_place to a directory of its own."
