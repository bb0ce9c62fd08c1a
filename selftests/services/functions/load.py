# SPDX-License-Identifier: GPL-2.0-only
"""Constant HTTP load on a gateway"""

import http.client
import threading
from collections import Counter


class Load:
    """One thread for each (method, path). `results` counts each (status, body)."""

    def __init__(self, client, requests, pause):
        self.results, self.lock = Counter(), threading.Lock()
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.send, args=(client, *r, pause), daemon=True)
                        for r in requests]
        for thread in self.threads:
            thread.start()

    def send(self, client, method, path, pause):
        connection = client.connect()
        while not self.stopping.wait(pause):
            try:
                connection.request(method, path)
                response = connection.getresponse()
                result = response.status, response.read().decode()
            except (OSError, http.client.HTTPException) as error:
                result = 0, repr(error)
                connection.close()
            with self.lock:
                self.results[result] += 1

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()
        return self.results
