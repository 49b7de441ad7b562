"""Runs the scenarios of ../README.md with rocketmq-client-python, which wraps RocketMQ's C++ client."""

import json
import os
import queue
import subprocess
import sys
import threading
import time
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Any

from rocketmq.client import Message, Producer, SendResult, TransactionMQProducer, TransactionStatus
from rocketmq.exceptions import RocketMQException

WITHIN_SECONDS = 150
POLL_SECONDS = 0.2
TIMEOUT_MILLIS = 30_000
KEYS = 4

output = threading.Lock()


def say(*words: object) -> None:
    with output:
        print(*words, flush=True)


def wait_for(what: object, condition: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + WITHIN_SECONDS
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"expected {what} within {WITHIN_SECONDS} s")
        time.sleep(POLL_SECONDS)
    return result


def until_stored(send: Callable[[], SendResult]) -> SendResult:
    def attempt() -> SendResult | None:
        try:
            return send()
        except RocketMQException:
            traceback.print_exc()
            return None

    return wait_for("a receipt", attempt)


class Consumer:
    """A process of consumer.py, with what it has consumed."""

    def __init__(self, scenario: Scenario, kind: str = "push", tags: str = "*") -> None:
        command = [sys.executable, Path(__file__).with_name("consumer.py"), scenario.name_servers, scenario.name]
        self.process = subprocess.Popen([*command, kind, tags], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.got: list[dict[str, Any]] = []
        scenario.consumers.append(self)
        threading.Thread(target=self.read).start()

    def read(self) -> None:
        for line in self.process.stdout:
            if line.startswith(b"{"):
                self.got.append(json.loads(line))

    def bodies(self) -> list[str]:
        return list(dict.fromkeys(delivery["body"] for delivery in self.got))

    def until(self, bodies: list[str]) -> list[str]:
        """Waits for these bodies. Returns all that came, except probes, in the order of their first arrival."""
        missing = set(bodies)

        def has_all() -> bool:
            missing.difference_update(self.bodies())
            return not missing

        wait_for(missing, has_all)
        return [body for body in self.bodies() if not body.startswith("probe")]

    def stop(self) -> None:
        self.process.stdin.close()
        self.process.wait(WITHIN_SECONDS)


class Scenario:
    """The name is that of the topic and of the groups."""

    def __init__(self, name_servers: str, prefix: str, title: str) -> None:
        self.name_servers = name_servers
        self.title = title
        self.name = f"{prefix}-{title}"
        self.answers: queue.Queue[str] = queue.Queue()
        self.consumers: list[Consumer] = []
        if title == "transaction":
            self.producer = TransactionMQProducer(self.name, check, timeout=TIMEOUT_MILLIS)
        else:
            self.producer = Producer(self.name, orderly=True, timeout=TIMEOUT_MILLIS)
        self.producer.set_namesrv_addr(name_servers)
        self.producer.start()

    def run(self) -> None:
        began = time.monotonic()
        try:
            ALL[self.title](self)
            say("PASS", self.title, round((time.monotonic() - began) * 1000))
        except Exception as failure:
            traceback.print_exc()
            say("FAIL", self.title, repr(failure))
        for consumer in self.consumers:
            consumer.process.kill()

    def saw(self, subject: str, values: list[Any]) -> None:
        say("SAW", self.title, f"{subject}:", *values)

    def ask(self, request: str) -> None:
        say("ASK", self.title, request)
        self.answers.get()

    def message(self, body: str) -> Message:
        message = Message(self.name)
        message.set_body(body)
        return message

    def send(self, body: str, key: int, tag: str = "paid") -> str:
        message = self.message(body)
        message.set_tags(tag)
        until_stored(lambda: self.producer.send_orderly_with_sharding_key(message, str(key)))
        return body

    def round(self, name: str) -> list[str]:
        return [self.send(f"{name}{key}", key) for key in range(KEYS)]

    def around_a_move(self, before: str, during: str, after: str) -> list[str]:
        sent = self.round(before)
        self.ask("begin-move")
        sent += self.round(during)
        self.ask("end-move")
        return sent + self.round(after)


def by_key(bodies: list[str]) -> list[str]:
    """Keeps the order within each key."""
    return sorted(bodies, key=lambda body: body[-1])


def sync(s: Scenario) -> None:
    # Long enough for the client to compress it.
    body = "zwei Anker ⚓ " * 1000
    message = s.message(body)
    message.set_tags("paid")
    message.set_keys("order-1")
    message.set_property("région", "北")
    sent = s.producer.send_sync(message)
    s.saw("status", [sent.status.name])
    s.ask("move")
    s.producer.send_oneway(s.message("oneway"))

    consumer = Consumer(s)
    s.saw("lengths", sorted(map(len, consumer.until([body, "oneway"]))))
    got = wait_for(sent, lambda: [each for each in consumer.got if each["id"] == sent.msg_id])[0]
    s.saw("message", [got["topic"], got["tag"], got["keys"], got["region"]])
    s.saw("same offset", [got["offset"] == sent.offset])


def tag(s: Scenario) -> None:
    s.send("a", 0, "a")
    s.send("b", 0, "b")
    s.ask("move")
    s.send("c", 0, "c")
    s.saw("messages", sorted(Consumer(s, tags="a || c").until(["a", "c"])))


def delay(s: Scenario) -> None:
    consumer = Consumer(s)
    message = s.message("later")
    message.set_delay_time_level(2)
    began = time.monotonic()
    until_stored(lambda: s.producer.send_sync(message))
    s.ask("move")
    s.saw("messages", consumer.until(["later"]))
    s.saw("early", [time.monotonic() - began < 4.5])


def check(message: Any) -> TransactionStatus:
    """A check must not make up for a commit that the broker has ignored."""
    return TransactionStatus.UNKNOWN


def transaction(s: Scenario) -> None:
    def decide(message: Any, _: Any) -> TransactionStatus:
        if message.body == b"moved":
            s.ask("move")
        return TransactionStatus.ROLLBACK if message.body == b"rolled-back" else TransactionStatus.COMMIT

    for body in ("rolled-back", "committed", "moved"):
        until_stored(lambda body=body: s.producer.send_message_in_transaction(s.message(body), decide))
    s.saw("messages", sorted(Consumer(s).until(["committed", "moved"])))


def restart(s: Scenario, kind: str, arrange: Callable[[list[str]], list[str]]) -> None:
    consumer = Consumer(s, kind)
    s.saw("running", arrange(consumer.until(s.around_a_move("a", "b", "c"))))
    s.ask("committed")
    consumer.stop()
    sent = s.around_a_move("d", "e", "f")
    s.saw("restarted", arrange(Consumer(s, kind).until(sent)))


def broadcast(s: Scenario) -> None:
    consumer = Consumer(s, "broadcast")
    # The consumer starts at the end of each queue.
    wait_for("probes of all keys", lambda: set(s.round("probe")) <= set(consumer.bodies()))
    earlier = s.around_a_move("a", "b", "c")
    s.saw("running", sorted(consumer.until(earlier)))
    consumer.stop()
    sent = s.around_a_move("d", "e", "f")
    # The client may stop before it has stored the offsets of its last messages.
    s.saw("restarted", sorted(set(Consumer(s, "broadcast").until(sent)) - set(earlier)))


def retry(s: Scenario) -> None:
    sent = [s.send(f"m{number}", 0) for number in range(10)]
    s.ask("move")
    consumer = Consumer(s, "failing")
    s.saw("retried", sorted(consumer.until(sent)))
    s.saw("attempts", sorted({(got["reconsume_times"], got["topic"], got["tag"]) for got in consumer.got}))


def outage(s: Scenario) -> None:
    consumer = Consumer(s)
    s.saw("before", sorted(consumer.until([s.send(f"a{key:x}", key) for key in range(16)])))
    s.ask("committed")
    consumer.stop()
    sent = [s.send(f"b{key:x}", key) for key in range(16)]
    s.ask("outage")
    s.saw("after", sorted(Consumer(s).until(sent)))


ALL: dict[str, Callable[[Scenario], None]] = {
    "sync": sync,
    "tag": tag,
    "delay": delay,
    "transaction": transaction,
    "push": lambda s: restart(s, "push", sorted),
    "orderly": lambda s: restart(s, "orderly", by_key),
    "broadcast": broadcast,
    "retry": retry,
    "outage": outage,
}


def main(name_servers: str, prefix: str, *titles: str) -> None:
    # The producers of a process share their connections, and must start one after the other.
    scenarios = {title: Scenario(name_servers, prefix, title) for title in titles}

    def read_answers() -> None:
        for line in sys.stdin:
            scenarios[line.strip()].answers.put(line)

    threading.Thread(target=read_answers).start()
    threads = [threading.Thread(target=scenario.run) for scenario in scenarios.values()]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    # The client's threads would call into an interpreter that is ending.
    os._exit(0)


if __name__ == "__main__":
    main(*sys.argv[1:])
