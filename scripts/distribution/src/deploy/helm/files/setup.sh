# shellcheck shell=bash
# The Job of each installation, upgrade and rollback. Every step is safe to repeat.
#   RELEASE   the name of the brokers' StatefulSet
#   MEMBERS   the brokers of the first group, as N1,N2,N3
#   ADDED     the further groups, as GROUP=N1,N2,N3 ...
#   RESTORED  whether the first broker starts from a backup
set -euo pipefail

groups() { keelmq cluster groups --timeout 5m | awk 'NR > 1 { print $2 }'; }

# The first broker has all groups of the backup, and the others copy them from it.
add_members() {
  local groups group node
  groups=$(groups)
  for node in $(tr , '\n' <<<"$MEMBERS" | tail -n +2); do
    for group in $groups; do
      keelmq cluster add "$node" --group "$group" --raft "$node.$RELEASE.$NAMESPACE.svc:10911" --client "$node.$NAMESPACE.svc:8081" \
        --timeout 5m --wait 24h
    done
  done
}

if "$RESTORED"; then
  export -f groups add_members
  kubernetes-job create --restored "$RELEASE" -- bash -euo pipefail -c add_members
else
  kubernetes-job create "$RELEASE" -- keelmq cluster init --nodes "$MEMBERS" --wait 10m
fi

# Before the update, because a broker without a group is not ready.
if [[ -n $ADDED ]]; then
  present=$(groups)
  for each in $ADDED; do
    grep -qxF "${each%=*}" <<<"$present" || keelmq cluster groups add "${each%=*}" --nodes "${each#*=}" --wait 10m
  done
fi

kubernetes-job update "$RELEASE"

# Each file has the name and the secret of a user.
if [[ -d /run/keelmq/applications ]]; then
  for file in /run/keelmq/applications/*; do
    printf '{"user": "%s", "secret": "%s"}\n' "${file##*/}" "$(sed 's/[\\"]/\\&/g' "$file")"
  done >/tmp/users.jsonl
  keelmq definitions apply /tmp/users.jsonl
fi
[[ ! -e /run/keelmq/definitions ]] || keelmq definitions apply /run/keelmq/definitions/definitions.jsonl
