import { FlotillaError, type Principal } from 'flotilla';
import type { Clock } from 'flotilla/engine';
import type { CallClaims, CertifiedProcess, Mesh, Operation } from 'flotilla/internal';
import type { TlsOptions } from 'flotilla/run';
import { CallCounts } from '../control/call-counts.ts';
import type { Snapshot } from '../control/messages.ts';
import type { Identity } from '../identity/certificates.ts';
import { OwnTls } from '../identity/own-tls.ts';
import { PrincipalTokens } from '../identity/principal-tokens.ts';
import { type Leaf, TrustStore } from '../identity/trust-store.ts';
import { type Decision, decide, decideVouched } from '../policy/decide.ts';
import { gatewayName } from '../policy/policy.ts';

/** The identity of a process and its last snapshot. It decides every call from memory. */
export class DataPlane implements Mesh {
	/** The decisions since the last report. */
	calls = new CallCounts();
	/** Called for each call without a rule. */
	onDenial: (from: string, to: string, decision: Decision) => void = () => {};
	readonly #clock: Clock;
	readonly #trust: TrustStore;
	readonly #tls: OwnTls;
	readonly #tokens: PrincipalTokens;
	/** A principal is the same object in all calls below the one that brought it. A stored one has no token. */
	readonly #received = new WeakMap<Principal, string>();
	/** An event or a call that vouches can name any user, and must not get a token for it. */
	readonly #authenticated = new WeakSet<Principal>();
	readonly #listeners = new Set<() => void>();
	#identity: Identity;
	#snapshot: Snapshot;
	#self: Leaf;
	#epochMs: number;

	/** Throws like `identify`. */
	constructor(identity: Identity, snapshot: Snapshot, clock: Clock) {
		this.#clock = clock;
		this.#epochMs = clock.wallMs() - clock.monotonicMs();
		this.#identity = identity;
		this.#snapshot = snapshot;
		this.#trust = new TrustStore(snapshot.policy.domain, clock);
		this.#tls = new OwnTls(snapshot.policy.domain);
		this.#tokens = new PrincipalTokens(this.#trust);
		this.follow(snapshot);
		this.#self = this.identify(identity.certificate);
	}

	get tls(): TlsOptions {
		return this.#tls.current;
	}

	get self(): Leaf {
		return this.#self;
	}

	get identity(): Identity {
		return this.#identity;
	}

	get snapshot(): Snapshot {
		return this.#snapshot;
	}

	get meshTimeMs(): number {
		return this.#epochMs + this.#clock.monotonicMs();
	}

	set meshTimeMs(nowMs: number) {
		this.#epochMs = nowMs - this.#clock.monotonicMs();
	}

	follow(change: Partial<Snapshot>): void {
		this.#snapshot = { ...this.#snapshot, ...change };
		this.#trust.trustOnly(this.#snapshot.authorities);
		this.#changed();
	}

	/** Throws like `identify`, and keeps the old identity then. */
	renew(identity: Identity): void {
		this.#self = this.identify(identity.certificate);
		this.#identity = identity;
		this.#changed();
	}

	/** Calls `listener` after each snapshot and renewal, until the function that it returns is called. */
	onChange(listener: () => void): () => void {
		this.#listeners.add(listener);
		return () => this.#listeners.delete(listener);
	}

	identify(certificate: string | undefined): Leaf {
		return this.#trust.identify(certificate);
	}

	/** A request of gRPC or HTTP names no caller. It counts for a service of its certificate that has a rule. */
	callerAmong(services: readonly string[], to: string, operation: string): string {
		const caller =
			services.find((from) => decide(this.#snapshot.policy, from, to, operation) === 'allowed') ??
			services[0];
		if (caller === undefined) throw forbidden('The certificate of the caller names no service.');
		return caller;
	}

	denial(caller: string | undefined, to: string, operation: string): FlotillaError | undefined {
		const from = caller ?? gatewayName;
		const decision = decide(this.#snapshot.policy, from, to, operation);
		this.#count(from, to, decision);
		if (decision !== 'denied') return undefined;
		const deed = operation === ':events' ? `read the events of ${to}` : `call ${to}.${operation}`;
		return forbidden(`No rule of the mesh allows ${from} to ${deed}.`, { from, to });
	}

	withdrawal(
		caller: string | undefined,
		{ service, name, address }: Operation,
	): FlotillaError | undefined {
		const from = caller ?? gatewayName;
		if (decide(this.#snapshot.policy, from, service, name) !== 'denied') return undefined;
		this.#count(from, service, 'denied');
		return forbidden(`The mesh no longer allows ${from} to call ${service}.${name}.`, {
			operation: address,
		});
	}

	checkClaims(sender: CertifiedProcess, claims: CallClaims, { service, name }: Operation): void {
		const { from = gatewayName, principal, principalToken: token } = claims;
		if (!sender.services.includes(from))
			throw forbidden(`The certificate of ${sender.uri} does not name ${from}.`);
		if (principal === undefined) return;
		if (token !== undefined) this.#received.set(principal, token);
		// The gateway could sign any principal, so its own calls need no verification.
		if (sender.services.includes(gatewayName)) return;
		const { policy } = this.#snapshot;
		const decision = decideVouched(policy, from, service, name);
		// A call without any rule is decided and counted later, once.
		if (decision === 'allowed' || decide(policy, from, service, name) !== 'allowed') return;
		if (token !== undefined && this.#tokens.proves(token, principal, this.meshTimeMs)) return;
		this.#count(from, service, decision);
		if (decision === 'wouldDeny') return;
		throw forbidden(
			`${from} called ${service}.${name} for a principal without a valid token of the gateway. For jobs and sagas, the rule needs \`vouches: true\`.`,
			{ from, to: service },
		);
	}

	authenticated(principal: Principal): void {
		if (this.#self.services.includes(gatewayName)) this.#authenticated.add(principal);
	}

	tokenOf(principal: Principal): string | undefined {
		if (!this.#authenticated.has(principal)) return this.#received.get(principal);
		return this.#tokens.sign(principal, this.#identity, this.meshTimeMs);
	}

	#count(from: string, to: string, decision: Decision): void {
		// A peer can name any callee.
		if (!this.#self.services.includes(to)) return;
		this.calls.of(from, to)[decision]++;
		if (decision !== 'allowed') this.onDenial(from, to, decision);
	}

	#changed(): void {
		this.#tls.use(this.#identity, this.#snapshot.authorities);
		for (const listener of this.#listeners) listener();
	}
}

function forbidden(message: string, details: Readonly<Record<string, string>> = {}): FlotillaError {
	return new FlotillaError('FLOTILLA_FORBIDDEN', message, { details });
}
