"""A push consumer in a process of its own: consumer.py NAME_SERVERS NAME KIND TAGS

It prints each delivery as a line of JSON, and shuts down at the end of its input.
"""

import json
import os
import sys

from rocketmq.client import ConsumeStatus, PushConsumer, RecvMessage
from rocketmq.ffi import MessageModel

BATCH = 10


def main(name_servers: str, name: str, kind: str, tags: str) -> None:
    def listener(message: RecvMessage) -> ConsumeStatus:
        # The wrapper gives up the rest of a batch at its first failure.
        if kind == "failing" and message.reconsume_times == 0:
            return ConsumeStatus.RECONSUME_LATER
        delivery = {
            "body": message.body.decode(),
            "id": message.id,
            "offset": message.queue_offset,
            "topic": message.topic,
            "tag": message.tags.decode(),
            "keys": message.keys.decode(),
            "region": message.get_property("région").decode(),
            "reconsume_times": message.reconsume_times,
        }
        sys.stdout.write(json.dumps(delivery) + "\n")
        sys.stdout.flush()
        return ConsumeStatus.CONSUME_SUCCESS

    model = MessageModel.BROADCASTING if kind == "broadcast" else MessageModel.CLUSTERING
    consumer = PushConsumer(name, orderly=kind == "orderly", message_model=model)
    consumer.set_namesrv_addr(name_servers)
    consumer.set_instance_name(name)
    consumer.set_thread_count(1)
    if kind == "failing":
        consumer.set_message_batch_max_size(BATCH)
    consumer.subscribe(name, listener, tags)
    consumer.start()
    sys.stdin.read()
    consumer.shutdown()
    os._exit(0)


if __name__ == "__main__":
    main(*sys.argv[1:])
