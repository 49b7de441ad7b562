# Switches on every part of the Helm chart, for scripts/lint and the chart's tests.
users: { enabled: true, applications: applications }
tls: { enabled: true, issuer: { name: keelmq-ca } }
zones: { enabled: true }
stableAddress: { enabled: true }
broker: { groups: [g1] }
definitions: [{ topic: orders, queues: 8 }]
outside: { enabled: true, host: 192.0.2.7 }
monitoring: { enabled: true, secret: prometheus }
backup: { claim: backups }
restore: { claim: backups }
