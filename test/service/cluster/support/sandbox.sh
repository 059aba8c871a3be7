#!/usr/bin/env bash
# Usage: sandbox.sh FOLDER. Creates private namespaces and cgroups, prints "ready", and keeps them
# until its standard input ends. It then removes them, with all of their processes, and FOLDER.
# The end of the input also comes when the caller is killed, so nothing is ever left behind.
set -eu
folder=$1
name=${folder##*/}
# One line per cgroup hierarchy: its mount point, its type and its options.
hierarchies=$(awk '$3 ~ /^cgroup2?$/ { print $2, $3, $4 }' /proc/mounts)

if [ $$ -ne 1 ]; then
  if [ "$(id -u)" -ne 0 ] || [ ! -x "$TOOLS/bin/kubelet" ] || [ ! -d /sys/fs/cgroup/cpu ]; then
    rmdir "$folder"
    echo 'the sandbox needs root, cgroup v1, and the programs of .ci/install-tools' >&2
    exit 1
  fi
  groups=()
  clean_up() {
    set +e
    for group in "${groups[@]}"; do
      for _ in $(seq 100); do
        find "$group" -depth -type d -delete 2>/dev/null && break
        sleep 0.1
      done
    done
    rm -rf "$folder"
  }
  trap clean_up EXIT
  trap : INT TERM HUP PIPE
  while read -r mount type _; do
    # Stay below the caller's cgroup, so that its limits apply. Version 2 does not allow that.
    own=
    [ "$type" = cgroup2 ] || own=$(awk -F: -v c="${mount##*/}" '$2 == c { print $3 }' /proc/$$/cgroup)
    group=$mount$own/$name
    mkdir "$group"
    groups+=("$group")
    if [ "${mount##*/}" = cpuset ]; then
      for file in cpuset.cpus cpuset.mems; do cat "$group/../$file" >"$group/$file"; done
    fi
    # By default, all the processes inside would together get the CPU share of one outside.
    [ ! -e "$group/cpu.shares" ] || echo 4096 >"$group/cpu.shares"
  done <<<"$hierarchies"
  (
    for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
    echo $BASHPID >"$folder/pid"
    exec unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc \
      bash "$0" "$folder"
  )
  exit
fi

# From here on, this is the first process of the namespaces.
hostname sandbox
ip link set lo up
for path in /run /var/log /var/lib; do mount -t tmpfs -o mode=755 tmpfs $path; done
for path in /etc /opt /usr/libexec; do
  mkdir -p /run/overlay$path/{upper,scratch}
  mount -t overlay overlay $path \
    -o lowerdir=$path,upperdir=/run/overlay$path/upper,workdir=/run/overlay$path/scratch
done
for file in hosts resolv.conf; do umount /etc/$file 2>/dev/null || rm -f /etc/$file; done
echo '127.0.0.1 localhost sandbox' >/etc/hosts
echo 'nameserver 127.0.0.1' >/etc/resolv.conf

# Mounted again, each hierarchy shows the cgroup of the sandbox as its root.
umount --lazy /sys
mount -t sysfs sysfs /sys
mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
while read -r mount type options; do
  mkdir -p "$mount"
  mount -t "$type" -o "$options" "$type" "$mount"
done <<<"$hierarchies"

# The kubelet and dockerd would change settings of the whole machine. Those become read-only, and
# plain files show the values that the kubelet insists on.
for path in /proc/sys/{fs,kernel,vm} /sys/{kernel,module}; do mount --bind -o ro $path $path; done
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run)
  echo "${setting#*=}" >"$file"
  mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --make-rshared /

echo ready
# The shell reaps orphans while it waits. When it exits, the kernel kills all other processes.
cat >/dev/null
