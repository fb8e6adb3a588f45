galaxy_info:
  role_name: quorate
  author: The Quorate authors
  description: Installs Quorate, and makes the hosts one cluster
  license: MIT
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [bookworm]
