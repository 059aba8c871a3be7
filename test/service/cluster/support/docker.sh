#!/usr/bin/env bash
# Starts containerd and dockerd in a sandbox. There is no registry, so it builds a stand-in for the
# base image of the emitted Dockerfile, named $1, from this machine's Node.js and BusyBox.
set -eu -o pipefail
cat >/run/containerd.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  disable_hugetlb_controller = true
  cni = { bin_dir = "$TOOLS/debian/usr/lib/cni", conf_dir = "/run/cni-config" }
END
containerd --config /run/containerd.toml >/var/log/containerd.log 2>&1 &
until [ -S /run/containerd/containerd.sock ]; do sleep 0.2; done
dockerd --containerd /run/containerd/containerd.sock --iptables=false --bridge=none \
  --exec-opt native.cgroupdriver=cgroupfs --oom-score-adjust=0 >/var/log/dockerd.log 2>&1 &
mkdir -p ~/.docker/cli-plugins
ln -s "$TOOLS/bin/docker-compose" ~/.docker/cli-plugins

mkdir -p /run/image/bin
cd /run/image
cp "$TOOLS/debian/bin/busybox" bin
for command in sh ls mkdir sleep sync tar cat find; do ln -s busybox bin/$command; done
until docker info >/dev/null 2>&1; do sleep 0.2; done
tar -c . | docker import --change 'CMD ["/bin/sleep", "infinity"]' - localhost/pause:1
node=$(node -p process.execPath)
cp "$node" bin/node
ldd "$node" | grep -o '/[^ ]*' | xargs cp --parents --dereference --target-directory .
tar -c . | docker import - "$1"
rm -r /run/image
