# The users of Shop.java. A broker of version 5 turns them into users and policies at its start.
accounts:
  - accessKey: operator
    secretKey: secret-of-operator
    admin: true
  - accessKey: web-shop
    secretKey: secret-of-web-shop
    defaultTopicPerm: PUB|SUB
    defaultGroupPerm: DENY
    topicPerms:
      - payroll=DENY
    groupPerms:
      - billing=SUB
      - shipping=SUB
      - mailer=SUB
  - accessKey: pricing
    secretKey: secret-of-pricing
    defaultTopicPerm: DENY
    defaultGroupPerm: DENY
    topicPerms:
      - quotes=SUB
    groupPerms:
      - pricer=SUB
