- name: Copy the package
  ansible.builtin.copy:
    src: "{{ quorate_package }}"
    dest: /var/cache/quorate.deb
    mode: "0644"
  register: quorate_copy
  when: quorate_package != ""

- name: Install the package
  ansible.builtin.apt:
    deb: /var/cache/quorate.deb
  register: quorate_installation
  when: quorate_package != "" and not (ansible_check_mode and quorate_copy is changed)

# Also those that --limit or serial leaves out.
- name: Find the hosts that have a cluster
  ansible.builtin.stat:
    path: /etc/quorate/quorate.yaml
    get_checksum: false
  delegate_to: "{{ item }}"
  loop: "{{ quorate_hosts }}"
  ignore_unreachable: true
  run_once: true
  register: quorate_files

- name: Generate a token for this run
  ansible.builtin.set_fact:
    quorate_token: "{{ lookup('ansible.builtin.password', '/dev/null', chars=['ascii_letters', 'digits'], length=32) }}"
  run_once: true
  no_log: true

- name: Make the hosts one cluster
  # In check mode, a host may have no ts to ask.
  when: not (ansible_check_mode and (quorate_copy is changed or quorate_installation is changed))
  vars:
    quorate_seen: "{{ quorate_files.results | selectattr('stat', 'defined') }}"
    quorate_members: "{{ quorate_seen | selectattr('stat.exists') | map(attribute='item') }}"
    quorate_newcomers: "{{ ansible_play_batch | difference(quorate_members) }}"
    quorate_is_new: "{{ quorate_members == [] and quorate_seen | length == quorate_hosts | length }}"
  block:
    - name: Complete the members
      ansible.builtin.include_tasks: setup.yml
      when: inventory_hostname in quorate_members

    - name: Invite the other hosts
      ansible.builtin.command:
        argv: [quorate, invite, --hosts, "{{ quorate_newcomers | length }}", --token-file, /dev/stdin]
        stdin: "{{ quorate_token }}"
      delegate_to: "{{ quorate_members | first | default(inventory_hostname) }}"
      run_once: true
      when: quorate_members != [] and quorate_newcomers != []
      register: quorate_invitation
      changed_when: false
      failed_when: false
      no_log: true

    - name: Report why ts invite has failed
      ansible.builtin.fail:
        msg: "{{ quorate_invitation.stderr | default(quorate_invitation.msg, true) }}"
      when: inventory_hostname in quorate_newcomers and quorate_invitation.rc | default(0) != 0

    - name: Set up the other hosts
      ansible.builtin.include_tasks: setup.yml
      when: inventory_hostname in quorate_newcomers
