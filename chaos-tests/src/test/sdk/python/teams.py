"""Uses a team's own topic, and tries that of another team. See ../README.md."""

import os
import sys
from collections.abc import Callable

from rocketmq.v5.client import ClientConfiguration, Credentials
from rocketmq.v5.consumer import SimpleConsumer
from rocketmq.v5.model import FilterExpression, Message
from rocketmq.v5.producer import Producer

ENDPOINTS, TEAM, SECRET, OTHER = sys.argv[1:]
# The SDK's default of three seconds is too short for a busy machine.
REQUEST_SECONDS = 15
CONFIGURATION = ClientConfiguration(
    ENDPOINTS, Credentials(TEAM, SECRET), request_timeout=REQUEST_SECONDS)


def send(topic: str) -> None:
    producer = Producer(CONFIGURATION, [f"{TEAM}-t"])
    producer.startup()
    message = Message()
    message.topic = topic
    message.body = b"1"
    producer.send(message)


def receive(group: str, topic: str) -> None:
    consumer = SimpleConsumer(CONFIGURATION, group, {topic: FilterExpression()}, await_duration=10)
    consumer.startup()
    for _ in range(3):
        for message in consumer.receive(1, 30):
            consumer.ack(message)
            return
    raise RuntimeError("nothing came")


def run(name: str, step: Callable[[], None]) -> None:
    try:
        step()
        outcome = "OK"
    except Exception as error:
        outcome = f"FAILED {error!r} {error}".replace("\n", " ")
    print(name, outcome, flush=True)


run("send-own", lambda: send(f"{TEAM}-t"))
run("receive-own", lambda: receive(f"{TEAM}-g", f"{TEAM}-t"))
run("send-other", lambda: send(f"{OTHER}-t"))
run("receive-other", lambda: receive(f"{TEAM}-g", f"{OTHER}-t"))
run("other-group", lambda: receive(f"{OTHER}-g", f"{TEAM}-t"))
# Clients leave non-daemon threads behind.
os._exit(0)
