# shellcheck shell=bash
# Sourced by .ci/run. `install_missing PROGRAM...` installs those of the programs that the machine lacks. It does nothing
# without root or apt-get; the checks and tests then report what is missing.

programs=${XDG_CACHE_HOME:-$HOME/.cache}/keelmq/programs
PATH=$programs/go/bin:$programs/node/bin:$programs/rust/bin:$programs/prometheus/usr/bin:$PATH:/usr/sbin:/sbin
lists_updated=false

install_missing() {
  [[ $EUID == 0 ]] && command -v apt-get >/dev/null || return 0
  local program
  for program in "$@"; do
    is_installed "$program" && continue
    printf 'installing %s\n' "$program"
    case $program in
      python) from_debian python3 python3-venv ;;
      mkfs.ext4) from_debian e2fsprogs ;;
      losetup) from_debian mount ;;
      ps) from_debian procps ;;
      ip) from_debian iproute2 ;;
      nft) from_debian nftables ;;
      gcc) from_debian gcc libc6-dev ;;
      cni) from_debian containernetworking-plugins ;;
      netavark) from_debian netavark aardvark-dns iptables ;;
      go) from_conda_or_debian go go-nocgo golang-go ;;
      node) from_conda_or_debian node nodejs=26 nodejs npm ;;
      cargo) from_conda_or_debian rust rust cargo ;;
      prometheus) unpack_from_debian prometheus ;;
      *) from_debian "$program" ;;
    esac
  done
}

is_installed() {
  case $1 in
    python) python3 -c 'import venv, ensurepip' ;;
    node) command -v node && command -v npm ;;
    cni) [[ -x /usr/lib/cni/ptp ]] ;;
    netavark) [[ -x /usr/lib/podman/aardvark-dns ]] ;;
    *) command -v "$1" ;;
  esac >/dev/null 2>&1
}

apt_get() {
  "$lists_updated" || apt-get -qq update
  lists_updated=true
  DEBIAN_FRONTEND=noninteractive apt-get -qq -y --no-install-recommends "$@" >/dev/null
}

from_debian() { apt_get install "$@"; }

# For a server, which an installation would also start.
unpack_from_debian() {
  mkdir -p "$programs/$1"
  pushd "$programs/$1" >/dev/null || return
  apt_get -o APT::Sandbox::User=root download "$1"
  dpkg-deb --extract "$1"_*.deb .
  rm "$1"_*.deb
  popd >/dev/null || return
}

# The tests need Go 1.27, Node 26 and Rust 1.100. An older Go fetches that version by itself, and an older Rust names the
# version that is missing.
#   from_conda_or_debian FOLDER CONDA-PACKAGE DEBIAN-PACKAGE...
from_conda_or_debian() {
  if command -v micromamba >/dev/null; then
    micromamba create --quiet --yes --prefix "$programs/$1" --channel conda-forge "$2"
  else
    from_debian "${@:3}"
  fi
}
