# The inventory names of all hosts of the cluster. A new cluster keeps the data of the first.
quorate_hosts: "{{ groups['quorate'] }}"
# The package file on the controller. Empty: Quorate is installed already.
quorate_package: ""
# Whether the servers of a new cluster get certificates that renew themselves.
quorate_tls: false
# Further options of ts setup.
quorate_options: []
