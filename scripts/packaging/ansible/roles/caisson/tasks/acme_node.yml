- name: "{{ 'Compare the settings for ACME' if caisson_is_comparison | default(false) else 'Configure ACME' }}"
  caisson_acme:
    acme: >-
      {{ {'names': [caisson_name], 'listen': '[::]:80'}
         | combine(caisson_acme | dict2items | rejectattr('key', 'in', ['ca_file', 'eab_key_file']) | list | items2dict) }}
    ca: "{{ lookup('ansible.builtin.file', caisson_paths.acme_ca, rstrip=false) if caisson_paths.acme_ca else '' }}"
    eab_key: "{{ lookup('ansible.builtin.file', caisson_paths.eab_key) if caisson_paths.eab_key else '' }}"
    access_networks: "{{ caisson_access_networks }}"
    restart: "{{ caisson_restart | default(true) }}"
    compare: "{{ caisson_is_comparison | default(false) }}"
  register: caisson_acme_result
