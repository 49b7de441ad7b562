# Switches on every part of the Helm chart, for scripts/lint and the chart's tests.
users: { enabled: true }
tls: { enabled: true, issuer: { name: keelmq-ca } }
zones: { enabled: true }
stableAddress: { enabled: true }
