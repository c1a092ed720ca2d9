"""Recommends products that customers order together: an ordinary HTTP server, and a service of the shop.

Flotilla starts it. docs/optional/other-languages.md explains its variables and headers.
"""

import hmac
import json
import os
import re
import sqlite3
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.error import HTTPError
from urllib.parse import unquote
from urllib.request import ProxyHandler, Request, build_opener

AUTHORIZATION = f"Bearer {os.environ['SIDECAR_TOKEN']}"
DATABASE = os.path.join(os.environ["DATA_DIRECTORY"], "recommendations.sqlite")
WEEK_SECONDS = 604_800
SCHEMA = """
pragma journal_mode = wal;
create table if not exists seen (event_id text primary key, seen_at real not null) without rowid;
create index if not exists seen_by_time on seen (seen_at);
create table if not exists ordered (order_id text not null, sku text not null);
create index if not exists ordered_by_order on ordered (order_id);
create index if not exists ordered_by_sku on ordered (sku);
"""

# A proxy in the environment must not get the token.
sidecar = build_opener(ProxyHandler({}))


def apply(event):
    """Commits an event together with its id, because it may come again."""
    order, now = event["data"], time.time()
    with closing(sqlite3.connect(DATABASE)) as database, database:
        if database.execute("insert or ignore into seen values (?, ?)", (event["id"], now)).rowcount == 0:
            return
        database.execute("delete from seen where seen_at < ?", (now - WEEK_SECONDS,))
        if event["type"] == "orders.v1.placed":
            rows = {(order["orderId"], line["sku"]) for line in order["lines"]}
            database.executemany("insert into ordered values (?, ?)", rows)
        else:  # The order was rejected or cancelled.
            database.execute("delete from ordered where order_id = ?", (order["orderId"],))


def recommend(sku, headers):
    with closing(sqlite3.connect(DATABASE)) as database:
        found = database.execute(
            """select other.sku, count(*) from ordered one join ordered other using (order_id)
            where one.sku = ? and other.sku <> one.sku group by other.sku order by 2 desc, 1 limit 5""",
            (sku,),
        ).fetchall()
    products = [(product(other, headers), orders) for other, orders in found]
    return {"products": [{**one, "orders": orders} for one, orders in products if one]}


def product(sku, headers):
    """Calls another service, within the trace and the deadline of the request."""
    passed = {name: headers[name] for name in ("traceparent", "flotilla-timeout-ms") if name in headers}
    request = Request(
        f"{os.environ['SIDECAR_URL']}/call/products/get",
        json.dumps({"sku": sku}).encode(),
        {**passed, "authorization": AUTHORIZATION},
    )
    try:
        with sidecar.open(request) as response:
            found = json.load(response)
    except HTTPError as error:
        if json.load(error)["code"] == "notFound":
            return None  # It has left the catalogue.
        raise
    return {name: found[name] for name in ("sku", "name", "price")}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            self.respond(*self.route())
        except Exception as error:
            is_outage = isinstance(error, HTTPError) and error.code > 500
            self.respond(503 if is_outage else 500, {"detail": repr(error)})

    do_POST = do_GET

    def route(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        line = f"{self.command} {self.path}"
        if line == "GET /health":
            return 200, {}
        if not hmac.compare_digest(self.headers.get("authorization", "").encode(), AUTHORIZATION.encode()):
            return 401, {}
        if line == "POST /events":
            apply(json.loads(body))
            return 200, {}
        if match := re.fullmatch(r"GET /v1/products/([^/]+)/recommendations", line):
            return 200, recommend(unquote(match[1]), self.headers)
        return 404, {}

    def respond(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_request(self, *_):
        """The sidecar has a span for each request."""


class Server(ThreadingHTTPServer):
    request_queue_size = 1024  # The events of different orders arrive at the same time.


if __name__ == "__main__":
    with closing(sqlite3.connect(DATABASE)) as opened:
        opened.executescript(SCHEMA)
    Server((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
