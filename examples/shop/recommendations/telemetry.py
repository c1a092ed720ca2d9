"""Sends spans and log lines to a collector: OTLP as JSON over HTTP, in Python's standard library."""

import atexit
import collections
import contextlib
import contextvars
import http.client
import json
import logging
import os
import secrets
import socket
import sys
import threading
import time
import urllib.parse
import urllib.request

SERVER, CLIENT, CONSUMER = 2, 3, 5
STATUS_ERROR = 2
SEVERITIES = {"DEBUG": 5, "INFO": 9, "WARNING": 13, "ERROR": 17, "CRITICAL": 21}
ENVELOPES = {"traces": ("resourceSpans", "scopeSpans", "spans"), "logs": ("resourceLogs", "scopeLogs", "logRecords")}

# Of each signal; the oldest go.
RECORDS_WAITING = 4_096
SEND_SECONDS = 1
REQUEST_SECONDS = 5

waiting = {signal: collections.deque(maxlen=RECORDS_WAITING) for signal in ENVELOPES}
current_ids = contextvars.ContextVar("current_ids", default={})


@contextlib.contextmanager
def span(name, kind, parent, expected=()):
    """Records a span, and yields its `traceId` and `spanId` in the form of `parent`. `expected` errors are no failures."""
    trace_id, parent_id = parent.get("traceId"), parent.get("spanId")
    ids = {"traceId": trace_id or secrets.token_bytes(16), "spanId": secrets.token_bytes(8)}
    texts = {key: value.hex() for key, value in ids.items()}
    record = {**texts, "name": name, "kind": kind, "startTimeUnixNano": str(time.time_ns())}
    if trace_id and parent_id:
        record["parentSpanId"] = parent_id.hex()
    if kind == CLIENT:
        record["attributes"] = attributes_of({"peer.service": name.split("@")[0]})
    before = current_ids.set(texts)
    try:
        yield ids
    except expected:
        raise
    except Exception as error:
        record["status"] = {"code": STATUS_ERROR, "message": str(getattr(error, "code", type(error).__name__))}
        raise
    finally:
        current_ids.reset(before)
        waiting["traces"].append({**record, "endTimeUnixNano": str(time.time_ns())})


def attributes_of(values):
    return [{"key": key, "value": {"stringValue": value}} for key, value in values.items()]


class LogHandler(logging.Handler):
    def emit(self, record):
        line = {
            "timeUnixNano": str(time.time_ns()),
            "severityNumber": SEVERITIES.get(record.levelname, 0),
            "body": {"stringValue": self.format(record)},
        }
        waiting["logs"].append({**line, **current_ids.get()})


class Exporter:
    """Sends from its own thread, so that a slow collector delays no call. It drops what the collector does not take."""

    def __init__(self, url, service, instance):
        if not url.startswith(("http://", "https://")):
            raise ValueError("FLOTILLA_TELEMETRY must be the HTTP URL of a collector, or off.")
        self.url, self.is_failing, self.lock = url.rstrip("/"), False, threading.Lock()
        pairs = [pair.partition("=") for pair in os.environ.get("OTEL_EXPORTER_OTLP_HEADERS", "").split(",") if pair]
        self.headers = {name.strip(): urllib.parse.unquote(value.strip()) for name, _, value in pairs}
        self.headers["content-type"] = "application/json"
        names = {"service.name": service, "service.instance.id": instance, "host.name": socket.gethostname()}
        self.resource = {"attributes": attributes_of(names)}

    def start(self):
        logging.getLogger().addHandler(LogHandler())
        threading.Thread(target=self._repeat, daemon=True).start()
        atexit.register(self._flush)

    def _repeat(self):
        while True:
            time.sleep(SEND_SECONDS)
            self._flush()

    def _flush(self):
        with self.lock:
            for signal, queue in waiting.items():
                if queue:
                    self._send(signal, [queue.popleft() for _ in range(len(queue))])

    def _send(self, signal, records):
        resources, scopes, items = ENVELOPES[signal]
        body = json.dumps({resources: [{"resource": self.resource, scopes: [{items: records}]}]})
        request = urllib.request.Request(f"{self.url}/v1/{signal}", body.encode(), self.headers)
        try:
            urllib.request.urlopen(request, timeout=REQUEST_SECONDS).close()
            self.is_failing = False
        except (OSError, http.client.HTTPException) as error:
            if not self.is_failing:
                print(f"Telemetry is dropped until {self.url} takes it: {error}", file=sys.stderr)
            self.is_failing = True
