"""Serves queries and events of a fleet, and calls its services: docs/reference/wire.md in Python's standard library."""

import asyncio
import hashlib
import hmac
import inspect
import json
import logging
import math
import os
import random
import re
import secrets
import signal
import ssl
import struct

import telemetry

GREETING, HELLO, WELCOME, CLOSING, PING, PONG, DRAINING = range(1, 8)
REQUEST, CANCEL, CREDIT, MESSAGE = range(16, 20)
REPLY, REJECTION, ERROR, ITEM, END, REPLAY = range(32, 38)

WIRE = 2
CALL_HEAD = struct.Struct(">16s8sdBBHI")
CALL_FLAGS = {"sampled": 1, "internal": 2, "background": 4, "accepted": 32}
CALL_OPTIONS = ("from", "principal", "principalToken", "clientAddress", "tracestate", "schemaVersion")
# A nested call inherits these from the call that is being served.
PASSED_ON = ("principal", "principalToken", "clientAddress", "background", "accepted", "sampled", "tracestate")

FRAME_BYTES = 16_777_216
HANDSHAKE_BYTES = 16_384
STREAM_BYTES_WAITING = 1_048_576
REQUESTS_AT_ONCE = 1_000
CALL_SECONDS = 10
CONNECT_SECONDS = 3
PING_SECONDS = 2
PONG_SECONDS = 4
SILENCE_SECONDS = 30
DRAIN_SECONDS = 10
RENEW_SECONDS = 600

log = logging.getLogger("flotilla")


class FlotillaError(Exception):
    """An error of the platform. `effect` says whether the call changed anything: none, unknown or done."""

    def __init__(self, code, message, effect="none", details=None):
        super().__init__(f"{code}: {message}")
        self.code, self.effect = code, effect
        self.body = {"code": code, "message": message, "effect": effect, "details": details or {}}


class Rejection(Exception):
    """An error that the contract of the called service declares."""

    def __init__(self, code, data):
        super().__init__(f"{code}: {data}")
        self.code, self.data = code, data


def malformed(reason):
    return FlotillaError("FLOTILLA_FRAME_MALFORMED", f"A frame is malformed: {reason}.")


def json_of(body):
    try:
        return json.loads(body)
    except (ValueError, RecursionError):
        raise malformed("its body is not JSON") from None


def bytes_of(value):
    return b"" if value is None else json.dumps(value, allow_nan=False).encode()


def fields_of(body, *required):
    """Parses a JSON object. Unknown fields may come from a newer version."""
    fields = json_of(body)
    if not isinstance(fields, dict) or any(name not in fields for name in required):
        raise malformed(f"its body lacks one of {required}")
    return fields


def encode_call(call):
    """The content of a call, from the fields that `decode_call` returns. Only `to` is required."""
    address = call["to"].encode()
    options = bytes_of({name: call[name] for name in CALL_OPTIONS if name in call} or None)
    trace = call.get("traceId") or secrets.token_bytes(16), call.get("spanId") or secrets.token_bytes(8)
    flags = sum(bit for name, bit in CALL_FLAGS.items() if call.get(name))
    timeout, depth = call.get("timeoutMs", math.inf), min(call.get("depth", 0), 255)
    head = CALL_HEAD.pack(*trace, timeout, flags, depth, len(address), len(options))
    return head + address + options + bytes_of(call.get("input"))


def decode_call(content):
    if len(content) < CALL_HEAD.size:
        raise malformed("it is shorter than the head of a call")
    trace_id, span_id, timeout, flags, depth, address_size, options_size = CALL_HEAD.unpack_from(content)
    options_at = CALL_HEAD.size + address_size
    input_at = options_at + options_size
    if input_at > len(content) or not timeout >= 0:
        raise malformed("its head has a wrong size or timeout")
    options = fields_of(content[options_at:input_at] or b"{}")
    if not isinstance(options.get("from", ""), str):
        raise malformed("its option 'from' is not a string")
    return {
        **{name: options[name] for name in CALL_OPTIONS if name in options},
        **{name: bool(flags & bit) for name, bit in CALL_FLAGS.items()},
        "to": content[CALL_HEAD.size : options_at].decode(errors="replace"),
        "traceId": trace_id if any(trace_id) else None,
        "spanId": span_id if any(span_id) else None,
        "timeoutMs": timeout,
        "depth": depth,
        "input": json_of(content[input_at:] or b"null"),
    }


def parent_of(event):
    """The ids of the span that emitted an event."""
    found = re.match(r"00-([0-9a-f]{32})-([0-9a-f]{16})-", event.get("context", {}).get("traceparent", ""))
    return {"traceId": bytes.fromhex(found[1]), "spanId": bytes.fromhex(found[2])} if found else {}


def error_of(body):
    error = fields_of(body, "code", "message", "effect")
    return FlotillaError(error["code"], error["message"], error["effect"], error.get("details"))


class Member:
    """The identity of this process in its fleet: its tokens (`NEW,OLD`), or the certificates of a mesh."""

    def __init__(self, token, serves=(), mesh=None):
        self.tokens = [] if mesh else re.split(r"\s*,\s*", token)
        if any(len(one) < 16 or one.startswith("file:") for one in self.tokens):
            raise ValueError("Each fleet token needs at least 16 characters, and cannot name a file.")
        self.serves, self.mesh = list(serves), mesh
        self.instance = f"python-{secrets.token_hex(4)}"

    def proof(self, token, role, offered, server_nonce, client_nonce, ends):
        if self.mesh:
            return ""
        text = f"flotilla fabric {offered} {WIRE} {role} {server_nonce} {client_nonce}"
        if token.startswith("flotilla-loopback-"):
            text += "".join(" {} {}".format(*address) for address in ends)
        return hmac.new(token.encode(), text.encode(), hashlib.sha256).hexdigest()

    def check(self, proofs, *proved):
        """Returns the first token that one of the proofs is for; `None` in a mesh."""
        if self.mesh:
            return None
        for token in self.tokens:
            expected = self.proof(token, *proved).encode()
            if any(hmac.compare_digest(str(given).encode(), expected) for given in proofs):
                return token
        raise FlotillaError("FLOTILLA_UNAUTHENTICATED", "The other side did not prove the fleet token.")


class Frames:
    """The frames of one connection."""

    def __init__(self, reader, writer):
        self.reader, self.writer = reader, writer
        self.local, self.remote = map(writer.get_extra_info, ("sockname", "peername"))
        writer.transport.set_write_buffer_limits(high=STREAM_BYTES_WAITING)

    async def read(self, longest=FRAME_BYTES):
        (length,) = struct.unpack(">I", await self.reader.readexactly(4))
        if not 5 <= length <= longest:
            raise malformed(f"its length is {length}")
        frame = await self.reader.readexactly(length)
        return *struct.unpack(">BI", frame[:5]), frame[5:]

    async def expect(self, wanted, *required):
        """Reads a frame of the handshake."""
        kind, _, body = await self.read(HANDSHAKE_BYTES)
        if kind == CLOSING:
            raise error_of(body)
        if kind != wanted:
            raise malformed(f"its kind is {kind} instead of {wanted}")
        return fields_of(body, *required)

    def write(self, kind, number=0, value=None, handler=""):
        body = value if isinstance(value, bytes) else bytes_of(value)
        if handler:
            body = f"{handler}\n".encode() + body
        self.writer.write(struct.pack(">IBI", len(body) + 5, kind, number) + body)


class Connection:
    """A connection on which this process sends requests to another instance."""

    def __init__(self, frames, serves):
        self.frames, self.serves, self.is_open = frames, serves, True
        self.last, self.waiting = 0, {}
        self.tasks = [asyncio.create_task(self._read()), asyncio.create_task(self._ping())]

    @classmethod
    async def open(cls, host, port, member):
        async with asyncio.timeout(CONNECT_SECONDS):
            context = member.mesh and member.mesh.context(ssl.PROTOCOL_TLS_CLIENT)
            frames = Frames(*await asyncio.open_connection(host, port, ssl=context))
            try:
                greeting = await frames.expect(GREETING, "wire", "nonce")
                offered, nonce = greeting["wire"], secrets.token_hex(32)
                if not greeting.get("wireMin", offered) <= WIRE <= offered:
                    raise FlotillaError("FLOTILLA_CONNECTION_FAILED", f"{host}:{port} speaks version {offered}.")
                agreed = (offered, greeting["nonce"], nonce, (frames.remote, frames.local))
                hello = {"wire": WIRE, "instance": member.instance, "nonce": nonce, "serves": member.serves}
                *others, oldest = [member.proof(token, "client", *agreed) for token in member.tokens] or [""]
                frames.write(HELLO, 0, {**hello, "proof": oldest, "otherProofs": others})
                welcome = await frames.expect(WELCOME, "serves")
                member.check([welcome.get("proof")], "server", *agreed)
                if member.mesh:
                    member.mesh.certified(frames.writer, welcome["serves"])
                return cls(frames, welcome["serves"])
            except BaseException:
                frames.writer.close()
                raise

    async def request(self, handler, content, seconds):
        """Returns the kind and the body of the response."""
        self.last = number = self.last % 0xFFFFFFFF + 1
        response = self.waiting[number] = asyncio.get_running_loop().create_future()
        self.frames.write(REQUEST, number, content, handler)
        try:
            async with asyncio.timeout(seconds):
                return await response
        except TimeoutError:
            self.frames.write(CANCEL, number, "FLOTILLA_DEADLINE_EXCEEDED")
            raise FlotillaError("FLOTILLA_DEADLINE_EXCEEDED", "No response came in time.", "unknown") from None
        except asyncio.CancelledError:
            self.frames.write(CANCEL, number, "FLOTILLA_CANCELLED")
            raise
        finally:
            self.waiting.pop(number, None)
            if not self.is_open and not self.waiting:
                self.close()

    async def _read(self):
        try:
            while True:
                async with asyncio.timeout(PING_SECONDS + PONG_SECONDS):
                    kind, number, body = await self.frames.read()
                if kind in (REPLY, REPLAY, REJECTION, ERROR):
                    response = self.waiting.get(number)
                    if response and not response.done():
                        response.set_result((kind, body))
                elif kind == DRAINING:
                    self.is_open = False
                    if not self.waiting:
                        return
                elif kind != PONG:
                    raise error_of(body) if kind == CLOSING else malformed(f"its kind is {kind}")
        except (OSError, EOFError, FlotillaError) as error:
            log.info("a connection was lost: %r", error)
        finally:
            self.close()

    async def _ping(self):
        while True:
            await asyncio.sleep(PING_SECONDS)
            self.frames.write(PING)

    def retire_if_renewed(self, mesh):
        """Lets running requests end. The next connection shows the renewed certificate."""
        if self.frames.writer.get_extra_info("sslcontext") is not mesh.context(ssl.PROTOCOL_TLS_CLIENT):
            self.is_open = False
            if not self.waiting:
                self.close()

    def close(self):
        self.is_open = False
        self.tasks[1].cancel()
        self.frames.writer.close()
        for response in self.waiting.values():
            if not response.done():
                response.set_exception(FlotillaError("FLOTILLA_CONNECTION_LOST", "The connection was lost.", "unknown"))


class Fleet:
    """The other processes of the fleet, as its registry file lists them."""

    def __init__(self, registry, member):
        self.registry, self.member = registry, member
        self.known, self.connections = {}, {}

    async def ask(self, service, handler, content, seconds=10):
        """Sends a request to an instance of a service, `orders@1`, and returns its reply."""
        failure = FlotillaError("FLOTILLA_UNAVAILABLE", f"The registry {self.registry} is missing, or lists no instance of {service}.")
        for host, port in self._instances(service):
            try:
                connection = await self._connection(host, port)
                if service not in connection.serves:
                    raise FlotillaError("FLOTILLA_UNAVAILABLE", f"{host}:{port} does not run {service}.")
                kind, body = await connection.request(handler, content, seconds)
                if kind in (REPLY, REPLAY):
                    return json.loads(body) if body else None
                if kind == REJECTION:
                    raise Rejection(*map(fields_of(body, "code").get, ("code", "data")))
                raise error_of(body)
            except FlotillaError as error:
                # Another instance may be healthy.
                if error.code != "FLOTILLA_UNAVAILABLE":
                    raise
                failure = error
        raise failure

    def _instances(self, service):
        try:
            with open(self.registry, encoding="utf-8") as file:
                self.known = json.load(file)
        except (OSError, ValueError):
            pass  # While the file is missing, its last content counts.
        endpoints = self.known.get(service) or self.known.get(service.split("@")[0], [])
        return random.sample([(one["host"], one["port"]) for one in endpoints], len(endpoints))

    async def _connection(self, *address):
        def is_usable(opening):
            if not opening.done() or opening.exception():
                return not opening.done()
            if self.member.mesh and opening.result().is_open:
                opening.result().retire_if_renewed(self.member.mesh)
            return opening.result().is_open

        self.connections = {to: opening for to, opening in self.connections.items() if is_usable(opening)}
        if address not in self.connections:
            self.connections[address] = asyncio.create_task(Connection.open(*address, self.member))
        try:
            return await asyncio.shield(self.connections[address])
        except Exception as error:
            message = f"{address[0]}:{address[1]} cannot be reached: {error!r}"
            raise FlotillaError("FLOTILLA_UNAVAILABLE", message) from None


class Call:
    """A call that is being served. Await it as a function to call another service on its behalf."""

    def __init__(self, service, request):
        self.fleet, self.request = service.fleet, request
        self.caller = service.name
        # The calls that it has made, except those that have failed without an effect. Any may be a command.
        self.possible_effects = 0
        seconds = CALL_SECONDS if request["timeoutMs"] == math.inf else request["timeoutMs"] / 1_000
        self.ends_at = asyncio.get_running_loop().time() + seconds

    async def __call__(self, address, value):
        """Calls `products@1/get`. Raises `Rejection` for a declared error, and `FlotillaError`."""
        seconds = self.ends_at - asyncio.get_running_loop().time()
        passed_on = {name: self.request[name] for name in PASSED_ON if name in self.request}
        call = {
            **{"to": address, "input": value, "timeoutMs": max(1, int(seconds * 1_000))},
            **{"from": self.caller, "internal": True, "depth": self.request["depth"] + 1, **passed_on},
        }
        self.possible_effects += 1
        try:
            with telemetry.span(address, telemetry.CLIENT, self.request, Rejection) as ids:
                return await self.fleet.ask(address.split("/")[0], "call", encode_call({**call, **ids}), seconds)
        except Rejection:
            self.possible_effects -= 1
            raise
        except FlotillaError as error:
            if error.effect == "none":
                self.possible_effects -= 1
            # Says that not this service failed, so that callers do not avoid its instances.
            error.body["details"].setdefault("operation", address)
            raise


class Service:
    """A service that other processes call, and that subscribes to their events."""

    def __init__(self, name, version):
        self.name, self.version = name, version
        self.queries, self.subscribers = {}, {}
        # The requests in flight by number, for each connection.
        self.connections = {}

    def query(self, name, auth):
        """Registers `async (input, call) -> output`. `auth` is that of the contract: `public`, or a scope."""
        return lambda handler: self.queries.setdefault(f"{self.name}@{self.version}/{name}", (handler, auth))[0]

    def on(self, event):
        """Registers `(event) -> None`, plain or `async`, for `orders@1/placed`. It must commit before it returns, and ignore known ids."""
        return lambda subscriber: self.subscribers.setdefault(event, subscriber)

    async def start(self, host, port, registry, token, mesh=None):
        """Returns the server, which accepts connections."""
        self.member = Member(token, [self.name, f"{self.name}@{self.version}"], mesh)
        self.fleet = Fleet(registry, self.member)
        server = await asyncio.start_server(self._serve, host, port)
        emitters = {event.split("/")[0] for event in self.subscribers}
        self.renewals = [asyncio.create_task(self._subscribe(emitter)) for emitter in emitters]
        return server

    async def run(self, host, port, registry, token, mesh=None):
        """Serves until SIGTERM or SIGINT, then lets running requests end."""
        stopped = asyncio.Event()
        for number in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(number, stopped.set)
        server = await self.start(host, port, registry, token, mesh)
        collector = os.environ.get("FLOTILLA_TELEMETRY") or "off"
        if collector != "off":
            telemetry.Exporter(collector, self.name, self.member.instance).start()
        host, port = server.sockets[0].getsockname()[:2]
        print(f"{self.name}@{self.version} listens at {host}:{port}", flush=True)
        await stopped.wait()
        server.close()
        for frames in self.connections:
            frames.write(DRAINING)
        running = [request for requests in self.connections.values() for request in requests.values()]
        if running:
            await asyncio.wait(running, timeout=DRAIN_SECONDS)

    async def _subscribe(self, emitter):
        events = [event for event in self.subscribers if event.startswith(f"{emitter}/")]
        content = {"subscriber": self.name, "version": self.version, "emitter": emitter, "events": events}
        failures = 0
        while True:
            try:
                await self.fleet.ask(emitter, "subscribe", content)
                failures = 0
                log.info("subscribed to %s", emitter)
                await asyncio.sleep(RENEW_SECONDS)
            except FlotillaError as error:
                failures += 1
                # The emitter may be starting too.
                log.log(logging.WARNING if failures % 60 == 10 else logging.INFO, "not subscribed to %s yet: %s", emitter, error)
                await asyncio.sleep(1)

    async def _serve(self, reader, writer):
        frames = Frames(reader, writer)
        try:
            async with asyncio.timeout(CONNECT_SECONDS):
                if self.member.mesh:
                    await writer.start_tls(self.member.mesh.context(ssl.PROTOCOL_TLS_SERVER))
                peer = await self._welcome(frames)
            self.connections[frames] = {}
            while True:
                async with asyncio.timeout(SILENCE_SECONDS):
                    self._take(frames, peer, *await frames.read())
                # Read no further requests from a peer that does not read its responses.
                await writer.drain()
        except FlotillaError as error:
            log.warning("a connection was rejected: %s", error)
            frames.write(CLOSING, 0, error.body)
        except (OSError, EOFError, asyncio.CancelledError):
            pass  # The other side has left, or this process ends.
        finally:
            for request in self.connections.pop(frames, {}).values():
                request.cancel()
            writer.close()

    async def _welcome(self, frames):
        nonce = secrets.token_hex(32)
        frames.write(GREETING, 0, {"wire": WIRE, "instance": self.member.instance, "nonce": nonce})
        hello = await frames.expect(HELLO, "wire", "instance", "nonce")
        if hello["wire"] != WIRE:
            raise FlotillaError("FLOTILLA_CONNECTION_FAILED", f"This side speaks version {WIRE}.")
        agreed = (WIRE, nonce, hello["nonce"], (frames.local, frames.remote))
        others = hello.get("otherProofs")
        proofs = [hello.get("proof"), *(others if isinstance(others, list) else [])]
        token = self.member.check(proofs, "client", *agreed)
        proof = self.member.proof(token, "server", *agreed)
        frames.write(WELCOME, 0, {"serves": self.member.serves, "proof": proof})
        return hello

    def _take(self, frames, peer, kind, number, body):
        requests = self.connections[frames]
        if self.member.mesh:
            peer["certified"] = self.member.mesh.certified(frames.writer, peer.get("serves", []))
        if kind == PING:
            frames.write(PONG)
        elif kind == CANCEL:
            if number in requests:
                requests.pop(number).cancel()
        elif kind == REQUEST:
            if number == 0 or number in requests:
                raise malformed(f"its number {number} is in use")
            name, _, content = body.partition(b"\n")
            work = self._work(name, content, peer, len(requests))
            requests[number] = asyncio.create_task(self._respond(frames, number, work))
        elif kind not in (CREDIT, MESSAGE):
            raise malformed(f"its kind is {kind}")

    def _work(self, name, content, peer, in_flight):
        """Returns the coroutine that handles a request. A malformed one ends its connection."""
        if in_flight >= REQUESTS_AT_ONCE:
            return reject("FLOTILLA_OVERLOADED", f"{in_flight} requests are in flight on this connection.")
        if name == b"call":
            return self._call(decode_call(content), peer)
        if name == b"event":
            return self._event(fields_of(content, "id", "event", "data"), peer)
        return reject("FLOTILLA_UNAVAILABLE", f"This instance has no handler {name!r}.")

    async def _respond(self, frames, number, work):
        try:
            frames.write(REPLY, number, await work)
        except Rejection as rejection:
            frames.write(REJECTION, number, {"code": rejection.code, "data": rejection.data})
        except FlotillaError as error:
            frames.write(ERROR, number, error.body)
        except Exception:
            log.exception("a request failed")
            frames.write(ERROR, number, FlotillaError("FLOTILLA_HANDLER_FAILED", f"{self.name} failed.", "unknown").body)
        self.connections[frames].pop(number)

    async def _call(self, request, peer):
        check_serves(peer, request.get("from"))
        if self.member.mesh:
            self.member.mesh.check_call(peer["certified"], request)
        if request["to"] not in self.queries:
            raise FlotillaError("FLOTILLA_UNAVAILABLE", f"{request['to']} does not run here.")
        if request.get("schemaVersion", 1) != 1:
            raise FlotillaError("FLOTILLA_UNAVAILABLE", f"{request['to']} reads only schema version 1 here.")
        handler, auth = self.queries[request["to"]]
        if auth != "public" and not request.get("internal"):
            check_scope(request.get("principal"), auth)
        try:
            with telemetry.span(request["to"], telemetry.SERVER, request, Rejection) as ids:
                call = Call(self, {**request, **ids})
                async with asyncio.timeout_at(call.ends_at):
                    return await handler(request.get("input"), call)
        except TimeoutError:
            raise FlotillaError("FLOTILLA_DEADLINE_EXCEEDED", f"{request['to']} took too long.", "unknown") from None
        except FlotillaError as error:
            if call.possible_effects > 0:
                error.effect = error.body["effect"] = "unknown"
            raise

    async def _event(self, event, peer):
        emitter = event["event"].split("@")[0]
        check_serves(peer, emitter)
        if self.member.mesh:
            self.member.mesh.check_event(self.name, emitter)
        if event["event"] not in self.subscribers:
            raise FlotillaError("FLOTILLA_NOT_LISTENING", f"{self.name} does not subscribe to {event['event']}.")
        if event.get("schemaVersion", 1) != 1:
            raise FlotillaError("FLOTILLA_EVENT_UNREADABLE", f"{self.name} reads only schema version 1 of {event['event']}.")
        with telemetry.span(f"{self.name} on {event['event']}", telemetry.CONSUMER, parent_of(event)):
            result = self.subscribers[event["event"]](event)
            if inspect.isgenerator(result) or inspect.isasyncgen(result):
                raise TypeError(f"The subscriber of {event['event']} is a generator, whose code nothing runs.")
            if inspect.isawaitable(result):
                await result


async def reject(code, message):
    raise FlotillaError(code, message)


def check_serves(peer, service):
    """Rejects what only an instance of that service may do."""
    if service is not None and service.split("@")[0] not in [one.split("@")[0] for one in peer.get("serves", [])]:
        raise FlotillaError("FLOTILLA_FORBIDDEN", f"The instance '{peer['instance']}' does not run {service}.")


def check_scope(principal, scope):
    if principal is None:
        raise FlotillaError("FLOTILLA_UNAUTHENTICATED", f"The caller is anonymous and needs the scope '{scope}'.")
    if scope not in principal["scopes"]:
        raise FlotillaError("FLOTILLA_FORBIDDEN", f"The caller lacks the scope '{scope}'.")
