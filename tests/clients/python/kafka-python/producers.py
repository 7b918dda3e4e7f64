"""Runs many producers of kafka-python.

tests/clients/README.md describes the arguments and the output.
"""
import time

import kafka
import kafka.errors

from contract import Run

run = Run("kafka-python", kafka.__version__)
SETTINGS = {
    "defaults": {"enable_idempotence": True},
    "advised": {"enable_idempotence": True},
    "transactions": {},
    "acks0": {"enable_idempotence": False, "acks": 0},
    "acks1": {"enable_idempotence": False, "acks": 1},
}


def send(producer, values, counts=True):
    """Sends each message as its own batch, with several in flight, like a busy producer."""
    futures = []
    for value in values:
        futures.append((value, producer.send(run.topic, value=value.encode(), partition=0)))
        if run.mode == "transactions":
            # So the next message comes while the coordinator's refusal is being waited out.
            time.sleep(0.1)
    try:
        producer.flush(timeout=300)
    except kafka.errors.KafkaTimeoutError:
        pass  # The futures say which messages are missing.
    for value, future in futures:
        if not future.is_done:
            run.failure(value, "neither delivered nor failed")
        elif future.succeeded():
            if counts:
                run.acknowledged()
        else:
            run.failure(value, type(future.exception).__name__)


def one(number):
    settings = {"bootstrap_servers": run.bootstrap, "linger_ms": 0, "batch_size": 0, **SETTINGS[run.mode]}
    if run.mode == "transactions":
        settings["transactional_id"] = f"{run.topic}-{number}"
    producer = kafka.KafkaProducer(**settings)
    try:
        if run.mode == "transactions":
            producer.init_transactions()
            for values, commits in run.transactions(number):
                producer.begin_transaction()
                send(producer, values, commits)
                if commits:
                    producer.commit_transaction()
                else:
                    producer.abort_transaction()
        else:
            send(producer, run.values(number))
    finally:
        producer.close(timeout=30)


run.in_threads(one)
run.report()
