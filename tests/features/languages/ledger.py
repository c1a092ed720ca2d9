"""Notes each event in PostgreSQL, and emits one in return: by the outbox table, or for odd keys by a request."""

import json
import os
import signal
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.request import ProxyHandler, Request, build_opener

import psycopg

database = psycopg.connect(os.environ["LEDGER_DATABASE"], autocommit=True)
database.execute("create table if not exists ledger.seen (id text primary key)")
database.execute("create table if not exists ledger.noted (place serial, key text, n integer)")
database.execute("create table if not exists ledger.starts (process integer)")
database.execute("insert into ledger.starts values (%s)", (os.getpid(),))
turn = threading.Lock()
sidecar = build_opener(ProxyHandler({}))
KILLS = json.loads(os.environ["LEDGER_KILLS"])


def take(event):
    data = event["data"]
    uses_outbox = int(data["key"]) % 2 == 0
    with turn, database.transaction():
        is_new = database.execute("insert into ledger.seen values (%s) on conflict do nothing", (event["id"],)).rowcount
        if is_new:
            database.execute("insert into ledger.noted (key, n) values (%(key)s, %(n)s)", data)
        if is_new and uses_outbox:
            database.execute("insert into ledger.outbox (type, data) values ('ledger.v1.noted', %s)", (json.dumps(data),))
    if not uses_outbox:
        echo = {"specversion": "1.0", "source": "ledger", "id": event["id"], "type": "ledger.v1.noted", "data": data}
        headers = {"authorization": f"Bearer {os.environ['SIDECAR_TOKEN']}"}
        sidecar.open(Request(f"{os.environ['SIDECAR_URL']}/events", json.dumps(echo).encode(), headers)).close()
    # The worst moment: the event has taken effect, and its sender does not know.
    victim = KILLS.get(str(data["n"])) if is_new else None
    if victim:
        os.kill(os.getpid() if victim == "server" else os.getppid(), signal.SIGKILL)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(204)
        self.end_headers()

    def do_POST(self):
        take(json.loads(self.rfile.read(int(self.headers["content-length"]))))
        self.do_GET()

    def log_request(self, *_):
        pass


ThreadingHTTPServer.request_queue_size = 1024
ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
