apiVersion: v2
name: keelmq
description: A message broker on Raft for RocketMQ's clients
type: application
version: 1.1.0
appVersion: 1.1.0
