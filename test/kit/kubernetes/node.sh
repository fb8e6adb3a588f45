#!/bin/bash
# Boots node number $1, in the namespaces and the directory of control-plane.sh. The node is a PID namespace, so killing
# the process in its file `pid` is a power cut. Its /var/lib is the disk, which outlasts that.
set -eu
number=$1 name=node$1 cluster=$PWD
hierarchies=$(grep -v '^0:' /proc/self/cgroup | cut -d: -f2)

if (($$ != 1)); then
  mkdir -p "$name/lib" "$name/log"
  echo $$ > "$name/pid"
  # The node's root cgroups are below those of the test, whose limits therefore apply.
  for hierarchy in $hierarchies; do
    parent=/sys/fs/cgroup/${hierarchy#name=}$(sed -n "s/^[0-9]*:$hierarchy://p" /proc/self/cgroup)
    group=$parent/${cluster##*/}-$name
    mkdir -p "$group"
    echo "$group" >> cgroups
    if [[ $hierarchy == cpuset ]]; then cp "$parent"/cpuset.{cpus,mems} "$group"; fi
    echo $$ > "$group/cgroup.procs"
  done
  exec nsenter --net="/run/netns/$name" unshare --pid --mount-proc --uts --ipc --cgroup --kill-child bash "$0" "$number"
fi

hostname "$name"
sysctl --quiet net.ipv4.ip_forward=1
for directory in lib log; do mount --bind "$name/$directory" "/var/$directory"; done
mount -t tmpfs tmpfs /run
mount -t sysfs sysfs /sys
mount -t tmpfs tmpfs /sys/fs/cgroup
for hierarchy in $hierarchies; do
  mount --mkdir -t cgroup -o "${hierarchy/name=/none,name=}" cgroup "/sys/fs/cgroup/${hierarchy#name=}"
done
cd /run

# These belong to the whole machine. The kubelet insists on its own values, so it reads them from ordinary files.
while read -r setting value; do
  echo "$value" > "$setting"
  mount --bind "$setting" "/proc/sys/${setting//.//}"
done <<END
kernel.keys.root_maxbytes 25000000
kernel.keys.root_maxkeys 1000000
kernel.panic 10
kernel.panic_on_oops 1
vm.overcommit_memory 1
vm.panic_on_oom 0
END
mount --make-rshared /

mkdir net.d
cat > net.d/pods.conf <<END
{ "cniVersion": "1.0.0", "name": "pods", "type": "ptp",
  "ipam": { "type": "host-local", "subnet": "10.41.$number.0/24", "routes": [{ "dst": "0.0.0.0/0" }] } }
END
cat > containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:test"
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "/run/net.d"
END
cat > kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
clusterDNS: [10.40.0.254]
clusterDomain: cluster.local
evictionHard: { memory.available: 100Mi }
failSwapOn: false
imageGCHighThresholdPercent: 100
oomScoreAdj: 0
protectKernelDefaults: true
resolvConf: ''
volumePluginDir: /run/volume-plugins
END

start() { "$@" &>> "/var/log/$1.log" & }
start containerd --config=containerd.toml
until ctr version &> /dev/null; do sleep 0.2; done
if [[ ! -e /var/lib/has-images ]]; then
  for image in "$cluster"/images/*.tar; do ctr --namespace=k8s.io images import "$image"; done
  touch /var/lib/has-images
fi
start kubelet --config=kubelet.yaml --kubeconfig="$KUBECONFIG" --node-ip="10.40.0.$number"
# Zero leaves the machine's connection tracking as it is.
start kube-proxy --kubeconfig="$KUBECONFIG" --cluster-cidr=10.41.0.0/16 --oom-score-adj=0 \
  --conntrack-{max-per-core,tcp-timeout-established,tcp-timeout-close-wait}=0
wait
