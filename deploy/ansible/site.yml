# A sample playbook: Redis under Quorate on the hosts of the group `quorate`. See docs/start/unattended.md.
- name: Run Redis under Quorate
  hosts: quorate
  gather_facts: false
  pre_tasks:
    - name: Install Redis
      ansible.builtin.apt:
        name: redis-server
  roles:
    - role: quorate
      quorate_options: [--group, telemetry]
