- name: Wait before a restart
  ansible.builtin.import_tasks: healthy.yml

- name: Configure the node
  ansible.builtin.import_tasks: acme_node.yml
