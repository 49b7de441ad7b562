# Generated from the chart in deploy/helm. See docs/kubernetes.md.
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: keelmq-setup
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: setup
    app.kubernetes.io/version: "1.1.0"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: keelmq-setup
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: setup
    app.kubernetes.io/version: "1.1.0"
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [keelmq, keelmq-ns], verbs: [get] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [keelmq-cluster], verbs: [get, patch] }
  - { apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: [data-keelmq-0, data-keelmq-1, data-keelmq-2], verbs: [get] }
  - { apiGroups: [""], resources: [pods], resourceNames: [keelmq-0, keelmq-1, keelmq-2, keelmq-ns-0, keelmq-ns-1], verbs: [get, delete] }
  - { apiGroups: [""], resources: [pods/eviction], resourceNames: [keelmq-0, keelmq-1, keelmq-2, keelmq-ns-0, keelmq-ns-1], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: keelmq-setup
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: setup
    app.kubernetes.io/version: "1.1.0"
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: keelmq-setup }
subjects: [{ kind: ServiceAccount, name: keelmq-setup }]
---
apiVersion: batch/v1
kind: Job
metadata:
  name: keelmq-setup
  labels:
    app.kubernetes.io/name: keelmq
    app.kubernetes.io/instance: keelmq
    app.kubernetes.io/component: setup
    app.kubernetes.io/version: "1.1.0"
spec:
  ttlSecondsAfterFinished: 0
  backoffLimit: 4
  activeDeadlineSeconds: 172800
  template:
    metadata:
      labels:
        app: keelmq-setup
        app.kubernetes.io/name: keelmq
        app.kubernetes.io/instance: keelmq
        app.kubernetes.io/component: setup
        app.kubernetes.io/version: "1.1.0"
    spec:
      restartPolicy: Never
      # A shell ignores SIGTERM as the first process, and each script can begin again.
      terminationGracePeriodSeconds: 1
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      automountServiceAccountToken: true
      enableServiceLinks: false
      serviceAccountName: "keelmq-setup"
      volumes:
        - { name: tmp, emptyDir: {} }
      containers:
        - name: setup
          image: keelmq
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            limits:
              memory: 768Mi
            requests:
              cpu: 100m
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
          env:
            - { name: RELEASE, value: "keelmq" }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: ADDED, value: "" }
            - { name: MEMBERS, value: "keelmq-0,keelmq-1,keelmq-2" }
            - { name: RESTORED, value: "false" }
            - { name: KEELMQ_ENDPOINTS, value: "keelmq-ns-0.keelmq-ns:9876,keelmq-ns-1.keelmq-ns:9876" }
          command:
            - bash
            - -c
            - |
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
