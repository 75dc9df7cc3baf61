# caisson_checks is a list of conditions (`holds`), each with the `message` for the case that it does not hold.
- name: Stop before any change
  ansible.builtin.fail:
    msg: "{{ caisson_checks | rejectattr('holds') | map(attribute='message') | list + ['Nothing was changed.'] }}"
  when: caisson_checks | rejectattr('holds') | list != []
