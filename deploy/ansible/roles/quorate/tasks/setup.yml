- name: Run ts setup
  vars:
    quorate_addresses: >-
      {% for each in quorate_hosts %}
      {{ hostvars[each].quorate_address | default(hostvars[each].ansible_host) | default(each) }}
      {% endfor %}
  ansible.builtin.command:
    argv: >-
      {{ ['quorate', 'setup'] + quorate_addresses.split() + quorate_options
      + ['--token-file', '/dev/stdin', '--yes', '--json']
      + (['--tls'] if quorate_tls | bool else [])
      + (['--assume-new'] if quorate_is_new else [])
      + (['--dry-run'] if ansible_check_mode else []) }}
    stdin: "{{ quorate_token }}"
  check_mode: false
  register: quorate_setup
  changed_when: quorate_setup.rc == 0 and (quorate_setup.stdout | from_json).changes != []
  failed_when: false
  # Otherwise the token would be in the journal of the host. The output does not contain it.
  no_log: true

- name: Report why ts setup has failed
  ansible.builtin.fail:
    msg: "{{ quorate_setup.stderr | default(quorate_setup.msg, true) }}"
  when: quorate_setup.rc != 0
