#!/usr/bin/env bash
# Starts a Kubernetes cluster with one node in a sandbox in which docker.sh has run. Its volumes are
# folders on the disk. No component enforces network policies.
set -eu -o pipefail
host=10.244.0.1
volumes=$HOME/volumes
mkdir -p /run/cluster /run/cni-config ~/.kube
cd /run/cluster
start() { "$@" >"/var/log/$1.log" 2>&1 & }

ip link add cni0 address 02:00:00:00:00:01 type bridge
ip address add $host/24 dev cni0
ip link set cni0 up
ip route add 10.96.0.0/24 dev cni0
cat >/run/cni-config/pods.conflist <<END
{ "cniVersion": "0.4.0", "name": "pods", "plugins": [{
  "type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
  "ipam": { "type": "host-local", "subnet": "10.244.0.0/24" } }] }
END

token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens.csv
openssl genrsa -out accounts.key 2048 2>/dev/null
kubectl config set-cluster sandbox --server https://$host:6443 --insecure-skip-tls-verify
kubectl config set-credentials admin --token "$token"
kubectl config set-context sandbox --cluster sandbox --user admin
kubectl config use-context sandbox
config=$HOME/.kube/config

start etcd --data-dir etcd --heartbeat-interval 20 --election-timeout 200
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates \
  --token-auth-file tokens.csv --authorization-mode RBAC --advertise-address $host \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
  --service-account-issuer https://sandbox --service-cluster-ip-range 10.96.0.0/24 \
  --kubelet-preferred-address-types InternalIP --disable-admission-plugins TaintNodesByCondition
docker save localhost/pause:1 | ctr -n k8s.io images import -
until kubectl get --raw /readyz >/dev/null 2>&1; do sleep 1; done

# Without the node lifecycle controller, a slow machine evicts no pod, and a test can add nodes that
# have no kubelet. The API server must then not add the taint that this controller would remove.
start kube-controller-manager --kubeconfig "$config" --leader-elect=false --secure-port 0 \
  --root-ca-file certificates/apiserver.crt \
  --controllers '*,-node-lifecycle-controller' --kube-api-qps 200 --kube-api-burst 400
start kube-scheduler --kubeconfig "$config" --leader-elect=false --secure-port 0
start kube-proxy --kubeconfig "$config" --conntrack-max-per-core 0 --oom-score-adj 0
cat >Corefile <<END
cluster.local {
  bind $host
  kubernetes cluster.local {
    kubeconfig $config sandbox
    ttl 1
  }
}
END
start coredns -conf Corefile
echo "nameserver $host" >/etc/resolv.conf
cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupDriver: cgroupfs
clusterDNS: [$host]
clusterDomain: cluster.local
evictionHard: { nodefs.available: 1%, imagefs.available: 1% }
failSwapOn: false
imageGCHighThresholdPercent: 100
makeIPTablesUtilChains: false
maxOpenFiles: $(ulimit -Hn)
oomScoreAdj: 0
protectKernelDefaults: true
resolvConf: ""
END
start kubelet --config kubelet.yaml --kubeconfig "$config" --node-ip $host

# These stand in for a provisioner. Unlike hostPath volumes, local ones get the pod's fsGroup.
# None is reclaimed, so there must be one for each claim that a test file ever makes.
for index in $(seq 120); do
  mkdir -p "$volumes/$index"
  cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: volume-$index }
spec:
  accessModes: [ReadWriteOnce]
  capacity: { storage: 1Gi }
  local: { path: $volumes/$index }
  nodeAffinity:
    required:
      nodeSelectorTerms: [matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }]]
END
done | kubectl create -f - >/dev/null
for state in create condition=Ready; do kubectl wait --for $state node/sandbox --timeout 5m; done
