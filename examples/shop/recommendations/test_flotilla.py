"""Tests the wire in Python: python3 -m unittest discover examples/shop/recommendations"""

import asyncio
import json
import logging
import struct
import tempfile
import unittest

from flotilla import GREETING, HELLO, REQUEST, WELCOME, WIRE
from flotilla import Connection, Fleet, FlotillaError, Frames, Member, Rejection, Service, encode_call

TOKEN = "flotilla-loopback-of these tests"
USER = {"subject": "ada", "issuer": "test", "scopes": ["user"]}

echo = Service("echo", version=2)
events, paid_events = [], []
echo.on("orders@1/placed")(events.append)


@echo.on("orders@1/paid")
async def paid(event):
    await asyncio.sleep(0)
    event["data"]["amounts"].pop()
    paid_events.append(event["id"])


@echo.query("relay", auth="public")
async def relay(addresses, call):
    for address in addresses:
        await call(address, None)


@echo.query("same", auth="public")
async def same(value, call):
    if value == "reject":
        raise Rejection("rejected", {"why": "asked"})
    if value == "fail":
        raise ValueError("a bug")
    return await call("echo@2/same", "inner") if value == "nest" else value


@echo.query("secret", auth="operator")
async def secret(value, call):
    return "secret"


@echo.query("origin", auth="public")
async def origin(value, call):
    if value == "nest":
        return await call("echo@2/origin", None)
    return {name: call.request.get(name) for name in ("accepted", "clientAddress", "tracestate")}


@echo.query("slow", auth="public")
async def slow(value, call):
    await asyncio.sleep(60)


class Wire(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        logging.disable()
        self.registry = self.enterContext(tempfile.NamedTemporaryFile("w"))
        server = await echo.start("127.0.0.1", 0, self.registry.name, TOKEN)
        self.addCleanup(server.close)
        self.port = server.sockets[0].getsockname()[1]
        self.register(self.port)
        self.fleet = Fleet(self.registry.name, Member(TOKEN, ["orders@1"]))

    def register(self, *ports):
        self.registry.truncate(0)
        self.registry.seek(0)
        json.dump({"echo": [{"host": "127.0.0.1", "port": port} for port in ports]}, self.registry)
        self.registry.flush()

    def ask(self, name, value=None, **caller):
        request = {"to": f"echo@2/{name}", "input": value, **caller}
        return self.fleet.ask("echo@2", "call", encode_call(request))

    async def rejected(self, code, asking):
        with self.assertRaises(FlotillaError) as raised:
            await asking
        self.assertEqual(raised.exception.code, code)
        return raised.exception.effect

    async def test_a_call_ends_with_a_value_a_rejection_or_an_error(self):
        self.assertEqual(await self.ask("same", {"text": "ä𝄞"}), {"text": "ä𝄞"})
        self.assertEqual(await self.ask("same", "nest"), "inner")
        with self.assertRaisesRegex(Rejection, "rejected.*asked"):
            await self.ask("same", "reject")
        await self.rejected("FLOTILLA_HANDLER_FAILED", self.ask("same", "fail"))
        await self.rejected("FLOTILLA_UNAVAILABLE", self.ask("absent"))
        await self.rejected("FLOTILLA_DEADLINE_EXCEEDED", self.ask("slow", timeoutMs=1))

    async def test_an_error_has_no_effect_only_if_the_handler_cannot_have_had_one(self):
        effects = [
            await self.rejected("FLOTILLA_UNAVAILABLE", self.ask("relay", ["echo@2/absent"])),
            await self.rejected("FLOTILLA_UNAVAILABLE", self.ask("relay", ["echo@2/same", "echo@2/absent"])),
            await self.rejected("FLOTILLA_HANDLER_FAILED", self.ask("same", "fail")),
            await self.rejected("FLOTILLA_DEADLINE_EXCEEDED", self.ask("slow", timeoutMs=1)),
        ]
        self.assertEqual(effects, ["none", "unknown", "unknown", "unknown"])

    async def test_an_event_is_acknowledged_after_its_async_subscriber_has_succeeded(self):
        event = {"subscriber": "echo", "id": "3", "event": "orders@1/paid", "data": {"amounts": [5]}}
        await self.fleet.ask("echo", "event", event)
        self.assertEqual(paid_events, ["3"])
        await self.rejected("FLOTILLA_HANDLER_FAILED", self.fleet.ask("echo", "event", {**event, "data": {}}))

    async def test_a_nested_call_keeps_the_origin_of_its_call(self):
        sent = {"accepted": True, "clientAddress": "192.0.2.1", "tracestate": "a=b"}
        self.assertEqual(await self.ask("origin", "nest", **sent), sent)

    async def test_a_newer_schema_version_is_not_misread(self):
        await self.rejected("FLOTILLA_UNAVAILABLE", self.ask("same", schemaVersion=2))
        event = {"subscriber": "echo", "id": "2", "event": "orders@1/placed", "data": {}, "schemaVersion": 2}
        await self.rejected("FLOTILLA_EVENT_UNREADABLE", self.fleet.ask("echo", "event", event))

    async def test_a_user_needs_the_scope_of_the_contract(self):
        await self.rejected("FLOTILLA_UNAUTHENTICATED", self.ask("secret"))
        await self.rejected("FLOTILLA_FORBIDDEN", self.ask("secret", principal=USER))
        self.assertEqual(await self.ask("secret", principal={**USER, "scopes": ["operator"]}), "secret")
        self.assertEqual(await self.ask("secret", internal=True), "secret")

    async def test_only_the_emitter_may_deliver_its_events(self):
        event = {"subscriber": "echo", "id": "1", "event": "orders@1/placed", "data": {}}
        await self.fleet.ask("echo", "event", event)
        self.assertEqual(events, [event])
        unknown = {**event, "event": "orders@1/eaten"}
        await self.rejected("FLOTILLA_NOT_LISTENING", self.fleet.ask("echo", "event", unknown))
        impostor = Fleet(self.registry.name, Member(TOKEN, ["products@1"]))
        await self.rejected("FLOTILLA_FORBIDDEN", impostor.ask("echo", "event", event))

    async def test_a_malformed_frame_ends_its_connection_and_no_other(self):
        await self.ask("same")
        for frame in (
            struct.pack(">IBI", 4, REQUEST, 1),
            struct.pack(">IBI", 2**32 - 1, REQUEST, 1),
            struct.pack(">IBI", 5, 99, 0),
            struct.pack(">IBI", 5, REQUEST, 0),
            struct.pack(">IBI", 11, REQUEST, 1) + b"call\n{",
            struct.pack(">IBI", 12, REQUEST, 1) + b"call\n{}",
            struct.pack(">IBI", 50, REQUEST, 1) + b"call\n" + bytes(39) + b"\x01",
            struct.pack(">IBI", 51, REQUEST, 1) + b"call\n" + bytes(40) + b"{",
        ):
            connection = await Connection.open("127.0.0.1", self.port, Member(TOKEN))
            connection.frames.writer.write(frame)
            async with asyncio.timeout(20):
                await connection.tasks[0]
        self.assertEqual(await self.ask("same", 1), 1)

    async def test_an_instance_that_sends_nonsense_is_passed_over(self):
        async def nonsense(reader, writer):
            writer.write(b"HTTP/1.1 400 Bad Request\r\n\r\n")

        server = await asyncio.start_server(nonsense, "127.0.0.1", 0)
        self.addCleanup(server.close)
        self.register(server.sockets[0].getsockname()[1], self.port)
        for number in range(10):
            self.assertEqual(await self.ask("same", number), number)

    async def test_both_sides_demand_the_token(self):
        async def impostor(reader, writer):
            frames = Frames(reader, writer)
            frames.write(GREETING, 0, {"wire": WIRE, "instance": "impostor", "nonce": "0" * 64})
            await frames.expect(HELLO)
            frames.write(WELCOME, 0, {"serves": ["echo@2"], "proof": "0" * 64})

        server = await asyncio.start_server(impostor, "127.0.0.1", 0)
        self.addCleanup(server.close)
        for port, token in ((self.port, "the token of another fleet"), (server.sockets[0].getsockname()[1], TOKEN)):
            await self.rejected("FLOTILLA_UNAUTHENTICATED", Connection.open("127.0.0.1", port, Member(token)))
