"""The certificates and rules of a mesh, from the directory that `flotilla mesh join` keeps fresh."""

import json
import ssl
import time
from pathlib import Path

from flotilla import FlotillaError

REFRESH_SECONDS = 0.5
EVENTS = ":events"


def covers(rule, operation):
    if "operations" not in rule and "events" not in rule:
        return True
    return "events" in rule if operation == EVENTS else operation in rule.get("operations", [])


class Mesh:
    def __init__(self, directory):
        self.directory, self.material, self.read_at = Path(directory), None, float("-inf")
        self.registry = self.directory / "instances.json"

    def context(self, protocol):
        """The TLS context of one side. A renewal makes another one."""
        self._refresh()
        return self.contexts[protocol]

    def certified(self, writer, claimed):
        """Returns the services in the certificate of the other side, which must include those that it claims."""
        certificate = writer.get_extra_info("peercert")
        if ssl.cert_time_to_seconds(certificate["notAfter"]) <= time.time():
            raise FlotillaError("FLOTILLA_IDENTITY_EXPIRED", "The certificate of the other side has expired.")
        self._refresh()
        if certificate["issuer"] not in self.issuers:
            raise FlotillaError("FLOTILLA_UNAUTHENTICATED", "The authority of the other side was replaced.")
        suffix = f".{self.policy['domain']}"
        services = [name.removesuffix(suffix) for kind, name in certificate["subjectAltName"] if kind == "DNS"]
        if any(one.split("@")[0] not in services for one in claimed):
            raise FlotillaError("FLOTILLA_FORBIDDEN", f"The certificate names {services}, not {claimed}.")
        return services

    def check_call(self, certified, request):
        caller, (callee, _, operation) = request.get("from", "gateway"), request["to"].partition("/")
        if caller not in certified:
            raise FlotillaError("FLOTILLA_FORBIDDEN", f"The certificate does not name {caller}.")
        # The standard library cannot verify the token of a principal, so only the gateway needs no rule that vouches.
        must_vouch = "principal" in request and "gateway" not in certified
        if self.policy.get("enforce", True) and not self._allows(caller, callee.split("@")[0], operation, must_vouch):
            raise FlotillaError("FLOTILLA_FORBIDDEN", f"No rule of the mesh allows {caller} to call {request['to']}.")

    def check_event(self, subscriber, emitter):
        if self.policy.get("enforce", True) and not self._allows(subscriber, emitter, EVENTS, False):
            raise FlotillaError("FLOTILLA_FORBIDDEN", f"No rule of the mesh allows {subscriber} the events of {emitter}.")

    def _allows(self, caller, callee, operation, must_vouch):
        return caller == callee or any(
            rule["from"] in (caller, "*")
            and rule["to"] in (callee, "*")
            and covers(rule, operation)
            and (rule.get("vouches") or not must_vouch)
            for rule in self.policy["allow"]
        )

    def _refresh(self):
        if time.monotonic() - self.read_at < REFRESH_SECONDS:
            return
        self.policy = json.loads((self.directory / "policy.json").read_text())
        material = [(self.directory / name).read_text() for name in ("identity.pem", "authorities.pem")]
        if material != self.material:
            self.contexts = {one: self._load(one) for one in (ssl.PROTOCOL_TLS_CLIENT, ssl.PROTOCOL_TLS_SERVER)}
            self.issuers = [one["subject"] for one in self.contexts[ssl.PROTOCOL_TLS_CLIENT].get_ca_certs()]
        self.material, self.read_at = material, time.monotonic()

    def _load(self, protocol):
        context = ssl.SSLContext(protocol)
        # `certified` checks the names.
        context.check_hostname, context.verify_mode = False, ssl.CERT_REQUIRED
        context.load_cert_chain(self.directory / "identity.pem")
        context.load_verify_locations(self.directory / "authorities.pem")
        return context
