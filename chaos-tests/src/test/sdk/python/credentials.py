"""Sends with correct and wrong credentials. See ../README.md."""

import os
import sys

from rocketmq.v5.client import ClientConfiguration, Credentials
from rocketmq.v5.model import Message
from rocketmq.v5.producer import Producer

ENDPOINTS, PREFIX, USER, SECRET = sys.argv[1:]
TOPIC = f"{PREFIX}-secrets"
# The SDK's default of three seconds is too short for a busy machine.
REQUEST_SECONDS = 15


def send(credentials):
    configuration = ClientConfiguration(ENDPOINTS, credentials, request_timeout=REQUEST_SECONDS)
    producer = Producer(configuration, [TOPIC])
    try:
        producer.startup()
        message = Message()
        message.topic = TOPIC
        message.body = b"secret"
        producer.send(message)
        return "SENT"
    except Exception as error:
        return f"REFUSED {error!r}".replace("\n", " ")


for name, credentials in [
        ("none", Credentials()),
        ("wrong-secret", Credentials(USER, SECRET + "x")),
        ("unknown-user", Credentials(USER + "x", SECRET)),
        ("right", Credentials(USER, SECRET))]:
    print(name, send(credentials), flush=True)
# Clients leave non-daemon threads behind.
os._exit(0)
