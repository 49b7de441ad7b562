# shellcheck shell=bash
# Adds a verified backup to /backups, links `latest` to it, and keeps the newest $KEEP.
set -euo pipefail
cd /backups
name=$(date -u +%Y-%m-%dT%H-%M-%SZ)

save() { rm -rf "$name.part" && keelmq backup create "$name.part" "$@" && keelmq backup verify "$name.part"; }

rm -rf ./????-??-??T??-??-??Z.part
# A base cannot be used if it is damaged, or if the cluster has been restored since.
{ [[ -e latest ]] && save --base "$(readlink latest)"; } || save
mv -T "$name.part" "$name"
ln -sfT "$name" latest
sync --file-system .
printf '%s\n' ????-??-??T??-??-??Z | head -n "-$KEEP" | xargs rm -rf
printf 'saved %s\n' "$name"
