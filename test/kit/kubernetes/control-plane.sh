#!/bin/bash
# The first process of the test cluster: a switch with a port for each node, and the control plane. It runs in its own
# network, mount and PID namespaces, so there is no route out, and everything ends with it. The working directory holds
# all files. The arguments are the numbers of the nodes.
set -eu
mount -t tmpfs tmpfs /run
ip link set lo up
ip link add switch up type bridge
ip address add 10.40.0.254/24 dev switch
for node in "$@"; do
  ip netns add "node$node"
  ip link add "port$node" master switch up type veth peer name eth0 netns "node$node"
  ip route add "10.41.$node.0/24" via "10.40.0.$node"
  {
    printf '%s\n' 'link set lo up' 'link set eth0 up' "address add 10.40.0.$node/24 dev eth0" 'route add default via 10.40.0.254'
    for other in "$@"; do [[ $other == "$node" ]] || echo "route add 10.41.$other.0/24 via 10.40.0.$other"; done
  } | ip -netns "node$node" -batch -
done

# All components share one key and the administrator's token. Pods get only the rights of their service account.
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" > tokens.csv
openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=kubernetes -addext subjectAltName=IP:10.40.0.254,IP:10.42.0.1 -keyout api.key -out api.pem
(umask 077; cat > kubeconfig) <<END
apiVersion: v1
kind: Config
current-context: test
contexts: [{ name: test, context: { cluster: test, user: admin } }]
clusters: [{ name: test, cluster: { server: 'https://10.40.0.254:6443', certificate-authority: $PWD/api.pem } }]
users: [{ name: admin, user: { token: '$token' } }]
END
# As in most clusters, answers are cached, so a name may resolve to the address of a deleted pod.
cat > Corefile <<END
. {
  bind 10.40.0.254
  cache 30
  kubernetes cluster.local {
    kubeconfig $PWD/kubeconfig
    ttl 30
  }
}
END

start() {
  "$@" &> "$1.log" &
  echo $! > "$1.pid"
}
start etcd --data-dir=etcd --unsafe-no-fsync
start kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=10.40.0.254 \
  --service-cluster-ip-range=10.42.0.0/16 --tls-cert-file=api.pem --tls-private-key-file=api.key \
  --token-auth-file=tokens.csv --authorization-mode=RBAC --kubelet-preferred-address-types=InternalIP \
  --service-account-issuer=test --service-account-key-file=api.pem --service-account-signing-key-file=api.key
until kubectl get --raw=/readyz; do sleep 0.5; done
alone=(--kubeconfig=kubeconfig --leader-elect=false --secure-port=0)
start kube-controller-manager "${alone[@]}" --root-ca-file=api.pem --service-account-private-key-file=api.key
start kube-scheduler "${alone[@]}"
start coredns
wait
