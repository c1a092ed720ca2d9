"""Recommends products that customers order together: a service of the shop in Python.

docs/optional/other-languages.md explains it. Run it in the root of the repository, beside `flotilla up`.
"""

import argparse
import asyncio
import logging
import os
import sqlite3
import time
from pathlib import Path

from flotilla import FlotillaError, Rejection, Service
from mesh import Mesh

parser = argparse.ArgumentParser(description="Serves recommendations to the shop.")
parser.add_argument("--listen", default="127.0.0.1:7450", help="where the shop reaches it")
parser.add_argument("--registry", default=".flotilla/shop.instances.json", help="where the shop lists its services")
parser.add_argument("--data", default=".flotilla/recommendations.sqlite", help="its database")

recommendations = Service("recommendations", version=1)
database = None
WEEK_SECONDS = 604_800


@recommendations.on("orders@1/placed")
def placed(event):
    order = event["data"]
    skus = {line["sku"] for line in order["lines"]}
    once(event, "insert into ordered (order_id, sku) values (?, ?)", [(order["orderId"], sku) for sku in skus])


@recommendations.on("orders@1/rejected")
@recommendations.on("orders@1/cancelled")
def undone(event):
    once(event, "delete from ordered where order_id = ?", [(event["data"]["orderId"],)])


def once(event, statement, rows):
    """Commits an event together with its effect. The shop sends it again until it hears of the commit."""
    with database:
        now = time.time()
        seen = database.execute("insert or ignore into seen (event_id, seen_at) values (?, ?)", (event["id"], now))
        if seen.rowcount == 1:
            database.executemany(statement, rows)
            database.execute("delete from seen where seen_at < ?", (now - WEEK_SECONDS,))


@recommendations.query("recommend", auth="public")
async def recommend(value, call):
    sku = value.get("sku") if isinstance(value, dict) else None
    if not isinstance(sku, str):
        raise FlotillaError("FLOTILLA_INPUT_INVALID", "The input needs a 'sku', which is a string.")
    found = database.execute(
        """select other.sku, count(*) from ordered one join ordered other using (order_id)
        where one.sku = ? and other.sku <> one.sku group by other.sku order by 2 desc, 1 limit 5""",
        (sku,),
    ).fetchall()
    products = await asyncio.gather(*(product(call, other) for other, _ in found))
    return {"products": [{**one, "orders": orders} for one, (_, orders) in zip(products, found) if one]}


async def product(call, sku):
    try:
        found = await call("products@1/get", {"sku": sku})
        return {name: found[name] for name in ("sku", "name", "price")}
    except Rejection:
        return None  # It has left the catalogue.


def open_database(path):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    opened = sqlite3.connect(path)
    opened.executescript(
        """pragma journal_mode = wal; pragma synchronous = full;
        create table if not exists seen (event_id text primary key, seen_at real not null) without rowid;
        create index if not exists seen_by_time on seen (seen_at);
        create table if not exists ordered (order_id text not null, sku text not null);
        create index if not exists ordered_by_order on ordered (order_id);
        create index if not exists ordered_by_sku on ordered (sku);"""
    )
    return opened


def fleet_token():
    """The secret of the fleet; without one, that of the shop's processes on this machine."""
    shared = Path("~/.flotilla/shop/fleet-token").expanduser()
    if "FLOTILLA_FLEET_TOKEN" in os.environ:
        return os.environ["FLOTILLA_FLEET_TOKEN"]
    if not shared.exists():
        raise SystemExit(f"There is no {shared} yet. Start the shop's fleet first, or set FLOTILLA_FLEET_TOKEN.")
    return shared.read_text().split("\n")[0]


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")
    # The collector of `flotilla up`.
    os.environ.setdefault("FLOTILLA_TELEMETRY", "http://127.0.0.1:4318")
    given = parser.parse_args()
    host, port = given.listen.rsplit(":", 1)
    database = open_database(given.data)
    if "FLOTILLA_MESH_DIR" in os.environ:
        mesh = Mesh(os.environ["FLOTILLA_MESH_DIR"])
        asyncio.run(recommendations.run(host, int(port), mesh.registry, None, mesh))
    else:
        asyncio.run(recommendations.run(host, int(port), given.registry, fleet_token()))
