"""The program of ../README.md that sends and consumes while brokers die, with default settings."""

import itertools
import os
import sys
import threading
import time
from collections.abc import Callable

from rocketmq.client import (
    ConsumeStatus,
    Message,
    Producer,
    PushConsumer,
    RecvMessage,
    TransactionMQProducer,
    TransactionStatus,
)
from rocketmq.exceptions import RocketMQException
from rocketmq.ffi import MessageModel

MESSAGE_GROUPS = 8
SLOWDOWN = int(os.environ["SLOWDOWN"])
NAME_SERVERS, PREFIX = sys.argv[1:]

stopping = threading.Event()


def say(*words: object) -> None:
    os.write(sys.stdout.fileno(), ("\t".join(map(str, words)) + "\n").encode())


def now() -> int:
    return time.time_ns() // 1_000_000


def started(producer: Producer) -> Producer:
    producer.set_namesrv_addr(NAME_SERVERS)
    producer.start()
    return producer


def consume(group: str, topics: list[str], got: Callable[[str], None], **options: object) -> PushConsumer:
    def listener(message: RecvMessage) -> ConsumeStatus:
        got(message.body.decode())
        return ConsumeStatus.CONSUME_SUCCESS

    consumer = PushConsumer(f"{PREFIX}-{group}", **options)
    consumer.set_namesrv_addr(NAME_SERVERS)
    consumer.set_instance_name(group)
    for topic in topics:
        consumer.subscribe(f"{PREFIX}-{topic}", listener)
    consumer.start()
    return consumer


def pushed(key: str) -> None:
    # A commit has no response, so only the delivery shows its success.
    if key.startswith("transaction-"):
        say("call", "commit", key, now(), 0, "ok")
    say("got", "push", key, now())


def send(topic: str, number: object, call: Callable[[Message], object]) -> bool:
    key = f"{topic}-{number}"
    message = Message(f"{PREFIX}-{topic}")
    message.set_body(key)
    if topic == "delay":
        message.set_delay_time_level(1)
    began, outcome = now(), "ok"
    try:
        call(message)
    except RocketMQException as failure:
        outcome = " ".join(repr(failure).split())
    say("call", f"send-{topic}", key, began, now() - began, outcome)
    return outcome == "ok"


def every(seconds: float, step: Callable[[int], object]) -> threading.Thread:
    def repeat() -> None:
        for number in itertools.count():
            step(number)
            if stopping.wait(seconds * SLOWDOWN):
                return

    lane = threading.Thread(target=repeat)
    lane.start()
    return lane


def main() -> None:
    def commit(*_: object) -> TransactionStatus:
        return TransactionStatus.COMMIT

    def ordered(count: int) -> None:
        number, group = divmod(count, MESSAGE_GROUPS)
        # A gap would break the order.
        while not send("fifo", f"{group}-{number}", lambda it: by_key.send_orderly_with_sharding_key(it, str(group))):
            time.sleep(0.1 * SLOWDOWN)

    plain = started(Producer(f"{PREFIX}-plain"))
    by_key = started(Producer(f"{PREFIX}-ordered", orderly=True))
    halves = started(TransactionMQProducer(f"{PREFIX}-transaction", commit))
    # The wrapper frees the listeners of a consumer that has no reference.
    consumers = [
        consume("push", ["normal", "delay", "transaction"], pushed),
        consume("fifo", ["fifo"], lambda key: say("got", "orderly", key, now()), orderly=True),
    ]
    if os.environ["CONSUMERS"] != "usual":
        say("reader", "broadcast")
        consumers.append(
            consume(
                "broadcast",
                ["normal", "fifo", "delay", "transaction"],
                lambda key: say("read", "broadcast", key, now()),
                message_model=MessageModel.BROADCASTING,
            )
        )
    lanes = [
        every(0.05, lambda n: send("normal", n, plain.send_sync)),
        every(0.05, ordered),
        every(0.2, lambda n: send("delay", n, plain.send_sync)),
        every(0.2, lambda n: send("transaction", n, lambda it: halves.send_message_in_transaction(it, commit))),
    ]
    say("open")
    if sys.stdin.readline():
        stopping.set()
        for lane in lanes:
            lane.join()
        say("stopped")
    sys.stdin.read()
    os._exit(0)


if __name__ == "__main__":
    main()
