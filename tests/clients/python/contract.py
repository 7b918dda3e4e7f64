"""What the Python programs share: the arguments and the output of tests/clients/README.md."""
import json
import sys
import threading
import time


class Run:
    """The arguments and the results. Any thread may report."""

    def __init__(self, client, version):
        self.client = client
        self.version = version
        self.bootstrap, self.topic = sys.argv[1:3]
        self.producers, self.messages, self.at_once = (int(argument) for argument in sys.argv[3:6])
        self.mode = sys.argv[6]
        self.start = time.monotonic()
        self.lock = threading.Lock()
        self.good = 0
        self.failed = {}

    def acknowledged(self, messages=1):
        with self.lock:
            self.good += messages

    def failure(self, message, error):
        with self.lock:
            self.failed[message] = error

    def values(self, producer):
        return [f"{producer}:{i}" for i in range(self.messages)]

    def transactions(self, producer):
        """Yields the values of each of four transactions, and whether to commit it."""
        half = self.messages // 2
        for part in (range(half), range(half, self.messages)):
            yield [f"{producer}:{self.messages + i}" for i in part], False
            yield [f"{producer}:{i}" for i in part], True

    def in_threads(self, one):
        """Calls one(producer) for each, at_once at a time. An exception counts as a failure."""
        numbers = iter(range(self.producers))

        def work():
            while True:
                with self.lock:
                    number = next(numbers, None)
                if number is None:
                    return
                try:
                    one(number)
                except Exception as error:
                    self.failure(f"{number}:run", f"{type(error).__name__}: {error}"[:200])

        threads = [threading.Thread(target=work) for _ in range(self.at_once)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()

    def report(self, retried=None):
        json.dump({
            "client": self.client,
            "version": self.version,
            "acknowledged": self.good,
            "failed": self.failed,
            "retried": retried,
            "seconds": round(time.monotonic() - self.start, 1),
        }, sys.stdout)
        print()
