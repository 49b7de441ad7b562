# shellcheck shell=bash
# Sourced by the programs of this folder. They run container engines in a sandbox: namespaces and cgroups of their own,
# without a route to the outside. They need root and cgroup v1, and change no setting of the machine.
#
# The folder $SANDBOX has a sandbox's files, and $LOGS the output of its daemons.
set -euo pipefail
self=$(readlink -f "$0")
controllers=(cpu cpuacct cpuset memory devices freezer blkio pids systemd)
WAIT_SECONDS=120

fail() {
  printf '%s: %s\n' "${self##*/}" "$1" >&2
  exit 1
}

# Repeats a command until it succeeds.
await() {
  local end=$((SECONDS + WAIT_SECONDS))
  until "$@" &>/dev/null; do
    ((SECONDS < end)) || fail "$* keeps failing: see $LOGS"
    sleep 0.5
  done
}

# daemon NAME COMMAND...
daemon() { "${@:2}" &>"$LOGS/$1.log" & }

# Creates the sandbox, which lasts as long as this process: open_sandbox LOG-FOLDER
open_sandbox() {
  [[ -d /sys/fs/cgroup/memory ]] || fail 'this needs cgroup v1'
  LOGS=$(readlink -m "$1")
  mkdir -p "$LOGS"
  # The path of a socket must be short.
  SANDBOX=$(mktemp -d /tmp/keelmq-XXXXXX)
  touch "$SANDBOX/cgroups"
  trap close_sandbox EXIT
}

# Only the sandbox's processes are in its cgroups. The end of the first one takes all containers, mounts and links with it.
close_sandbox() {
  local cgroup pid
  # The reader of the output may be gone.
  trap '' HUP INT PIPE TERM
  while read -r cgroup; do
    while read -r pid; do kill -KILL "$pid" 2>/dev/null || true; done <"$cgroup/cgroup.procs"
    await find "$cgroup" -depth -type d -delete
  done <"$SANDBOX/cgroups"
  rm -rf --one-file-system "$SANDBOX"
}

# Prints the sandbox's folder, and waits for the end of the input. So a test that is killed leaves nothing behind.
announce_and_wait() {
  printf '%s\n' "$SANDBOX"
  while read -r; do :; done
}

# Creates a cgroup below the caller's own in each hierarchy, so that the caller's limits still hold, and joins it.
join_cgroup() {
  local controller parent cgroup
  for controller in "${controllers[@]}"; do
    parent=/sys/fs/cgroup/$controller$(sed -En "s/^[0-9]+:([^:]*[=,])?$controller(,[^:]*)?://p" /proc/self/cgroup)
    cgroup=$parent/$1
    mkdir "$cgroup"
    [[ $1 != "${SANDBOX##*/}" ]] || printf '%s\n' "$cgroup" >>"$SANDBOX/cgroups"
    case $controller in
      cpuset) cat "$parent/cpuset.cpus" >"$cgroup/cpuset.cpus" && cat "$parent/cpuset.mems" >"$cgroup/cpuset.mems" ;;
      # By default, the whole sandbox would weigh as much as one thread.
      cpu) echo 8192 >"$cgroup/cpu.shares" ;;
    esac
    echo $BASHPID >"$cgroup/cgroup.procs"
  done
}

# Becomes a function of this program, as the first process of new namespaces: isolate CGROUP FUNCTION ARGUMENT...
isolate() {
  join_cgroup "$1"
  exec env -i PATH="$PATH" HOME="$SANDBOX" SANDBOX="$SANDBOX" LOGS="$LOGS" \
    setsid unshare --net --mount --pid --uts --ipc --cgroup --fork --mount-proc "$self" inside "${@:2}"
}

# In new namespaces: shows only their own cgroups, makes the kernel's global settings read-only, and gives them their own /var.
#   seal FOLDER NAME-SERVER
seal() {
  local each
  umount --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  for each in /sys/fs/cgroup /run /dev/shm; do mount -t tmpfs tmpfs "$each"; done
  for each in "${controllers[@]}"; do
    mkdir "/sys/fs/cgroup/$each"
    mount -t cgroup -o "${each/systemd/none,name=systemd}" cgroup "/sys/fs/cgroup/$each"
  done
  for each in kernel vm fs; do mount -o bind,ro "/proc/sys/$each" "/proc/sys/$each"; done
  for each in lib log; do
    mkdir -p "$1/$each"
    mount --bind "$1/$each" "/var/$each"
  done
  replace_file /etc/resolv.conf "nameserver $2"
  ip link set lo up
  echo 1 >/proc/sys/net/ipv4/ip_forward
}

# Hides a file from these namespaces behind one with another text: replace_file FILE TEXT
replace_file() {
  printf '%s\n' "$2" >"/run/${1//\//.}"
  mount --bind "/run/${1//\//.}" "$1"
}

usage() {
  sed -n '2,/^[^#]/s/^# \?//p' "$self" >&2
  exit 2
}
