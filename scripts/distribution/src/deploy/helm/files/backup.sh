# shellcheck shell=bash
# Adds a verified backup to /backups, links `latest` to it, and keeps the newest $KEEP.
# The cluster keeps their objects in the archive for $HOLD after each run.
set -euo pipefail
shopt -s nullglob
cd "${BACKUPS:-/backups}"
name=$(date -u +%Y-%m-%dT%H-%M-%SZ)
mapfile -t store < <(printf %s "$STORE")
objects=(--keep-until "$HOLD")
if [[ $WITH_OBJECTS == true ]]; then objects=(--with-objects "${store[@]}"); fi

# A backup stays until its objects are released. Those of a damaged one (1) or of another cluster (5) cannot be.
delete() {
  if [[ -e $1/manifest ]]; then keelmq backup keep "$1" --release || [[ $? == [15] ]] || return; fi
  rm -rf "$1"
}
save() {
  keelmq backup create "$name.part" "${objects[@]}" "$@" && keelmq backup verify "$name.part" --quick "${store[@]}" && return
  delete "$name.part"
  return 1
}

# This comes first, so that the old backups stay whole while no new one succeeds.
if [[ -n $STORE ]]; then
  for old in ????-??-??T??-??-??Z; do
    keelmq backup keep "$old" --until "$HOLD" || printf 'the objects of %s are not kept longer\n' "$old" >&2
  done
fi
for unfinished in ????-??-??T??-??-??Z.part; do delete "$unfinished"; done
# A base cannot be used if it is damaged, or if the cluster has been restored since.
{ [[ -e latest ]] && save --base "$(readlink latest)"; } || save
mv -T "$name.part" "$name"
ln -sfT "$name" latest
sync --file-system .
printf 'saved %s\n' "$name"
all=(????-??-??T??-??-??Z)
for ((i = 0; i < ${#all[@]} - KEEP; i++)); do delete "${all[i]}"; done
