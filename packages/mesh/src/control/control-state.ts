import { hash, X509Certificate } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { type Contract, FlotillaError } from 'flotilla';
import type { Host } from 'flotilla/engine';
import { RateLimiter } from 'flotilla/internal';
import {
	authorityId,
	type Identity,
	newAuthority,
	newPrivateKey,
	publicKeyOf,
	signLeaf,
} from '../identity/certificates.ts';
import { encodeJoinToken } from '../identity/join-token.ts';
import { isDue } from '../identity/trust-store.ts';
import { meshLimits } from '../limits.ts';
import { checkedServices } from '../policy/names.ts';
import { gatewayName, type MeshPolicy, policyError, unknownName } from '../policy/policy.ts';
import { CallCounts } from './call-counts.ts';
import {
	controlPlaneName,
	type MeshStatus,
	type Report,
	type ReportResponse,
	type Snapshot,
	settleMs,
} from './messages.ts';
import { type Joined, Roster } from './roster.ts';
import { type Authorities, nextStep, trusted } from './rotation.ts';

interface Token extends Pick<Joined, 'services' | 'sponsors'> {
	readonly expiresAtMs: number;
	/** A process that has lost the response to its join gets it again. Only its key can use that certificate. */
	readonly used?: { readonly publicKey: string; readonly certificate: string };
}

/** The part of a control plane that survives a restart. */
export interface StoredControl {
	readonly revision: number;
	readonly policy: MeshPolicy;
	readonly authorities: Authorities;
	/** By their digests. */
	readonly tokens: readonly (readonly [string, Token])[];
	readonly processes: readonly Joined[];
}

/** `flotilla up` sponsors its processes, and these their threads. */
const SPONSORS_MAX = 2;

export interface ControlParts {
	readonly host: Pick<Host, 'clock' | 'crypto'>;
	readonly policy: MeshPolicy;
	readonly contracts: readonly Contract[];
	readonly certificateMs: number;
}

/** The decisions of a control plane, without I/O. Store `stored` before you send a response or a snapshot. */
export class ControlState {
	/** The reason why the latest policy was rejected. */
	policyError: string | null = null;
	readonly #parts: ControlParts;
	readonly #roster = new Roster();
	readonly #tokens: Map<string, Token>;
	readonly #calls = new CallCounts();
	readonly #joins = new RateLimiter({ count: meshLimits.joinsPerMinute, periodMs: 60_000 });
	/** The time of the mesh when the monotonic clock was 0. */
	#epochMs: number | undefined;
	#revision: number;
	#policy: MeshPolicy;
	#services: readonly string[] = [];
	#authorities: Authorities;
	/** Since when all processes are ready for the next step of a rotation. */
	#readyAtMs: number | undefined;

	/** Throws like `setPolicy`. */
	constructor(parts: ControlParts, stored?: StoredControl) {
		this.#parts = parts;
		this.#revision = stored?.revision ?? 1;
		this.#policy = stored?.policy ?? parts.policy;
		this.setPolicy(parts.policy);
		this.#authorities = stored?.authorities ?? {
			signing: newAuthority(parts.policy.domain, this.#wallMs),
		};
		this.#tokens = new Map(stored?.tokens);
		for (const process of stored?.processes ?? []) this.#roster.restore(process, this.#nowMs);
	}

	get stored(): StoredControl {
		return {
			revision: this.#revision,
			policy: this.#policy,
			authorities: this.#authorities,
			tokens: [...this.#tokens],
			processes: this.#roster.all,
		};
	}

	get snapshot(): Snapshot {
		const { external: _, ...policy } = this.#policy;
		return {
			revision: this.#revision,
			policy,
			authorities: trusted(this.#authorities).map(({ certificate }) => certificate),
			instances: this.#roster.instances(this.#nowMs),
		};
	}

	/** The processes that have not reported for a while. */
	get silent(): readonly Joined[] {
		return this.#roster.silent(this.#nowMs);
	}

	get status(): MeshStatus {
		const { domain, allow, enforce = true } = this.#policy;
		const processes = this.#roster.all.map((process) => {
			const { instance: _instance, trusts: _trusts, sponsors, pod, ...shown } = process;
			const origin = sponsors?.at(-1) ?? pod?.name;
			const silentMs = Math.round(this.#roster.silentMs(process, this.#nowMs));
			return { ...shown, ...(origin && { origin }), silentMs };
		});
		return {
			domain,
			revision: this.#revision,
			enforce,
			policyError: this.policyError,
			services: this.#services,
			allow,
			calls: this.#calls.list,
			authorities: trusted(this.#authorities).map((one) => ({
				id: authorityId(one.certificate),
				expiresAtMs: new X509Certificate(one.certificate).validToDate.getTime(),
				signs: one === this.#authorities.signing,
			})),
			processes: processes.sort((one, other) => one.expiresAtMs - other.expiresAtMs),
		};
	}

	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the last policy holds. */
	setPolicy(policy: MeshPolicy): void {
		const services = checkedServices(policy, this.#parts.contracts);
		const { domain } = this.#policy;
		if (policy.domain !== domain) {
			throw policyError([
				`domain: this authority signs for ${domain}. Another domain needs another data directory.`,
			]);
		}
		if (!isDeepStrictEqual(policy, this.#policy)) this.#revision++;
		this.#policy = policy;
		this.#services = services;
		this.policyError = null;
	}

	/** @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: a service is unknown. `FLOTILLA_OVERLOADED` */
	newToken(services: readonly string[], sponsors?: readonly string[]): string {
		this.#checkServices(services);
		if (this.#tokens.size >= meshLimits.processes) {
			throw new FlotillaError(
				'FLOTILLA_OVERLOADED',
				`${meshLimits.processes} join tokens have not expired yet.`,
			);
		}
		const token = encodeJoinToken(this.#randomHex(32), this.snapshot.authorities);
		const expiresAtMs = this.#wallMs + meshLimits.joinTokenMs;
		this.#tokens.set(hash('sha256', token), {
			services: [...new Set(services)],
			sponsors,
			expiresAtMs,
		});
		return token;
	}

	/**
	 * Makes a token for a process or thread that `name` starts. It grants nothing that `name` lacks.
	 *
	 * @throws {FlotillaError} `FLOTILLA_FORBIDDEN`, or like `newToken`.
	 */
	delegate(name: string, services: readonly string[]): string {
		const sponsor = this.#roster.get(name);
		const lacking = services.find((service) => !sponsor.services.includes(service));
		if (lacking !== undefined) {
			const message = `${name} cannot let '${lacking}' join: its certificate names only ${sponsor.services.join(', ')}.`;
			throw new FlotillaError('FLOTILLA_FORBIDDEN', message);
		}
		const sponsors = [...(sponsor.sponsors ?? []), name];
		if (sponsors.length > SPONSORS_MAX) {
			const message = `${name} cannot let others join: it has ${SPONSORS_MAX} sponsors itself.`;
			throw new FlotillaError('FLOTILLA_FORBIDDEN', message);
		}
		const unused = this.#tokens.values().filter(({ used }) => used === undefined);
		const related = [...this.#roster.all, ...unused].filter(
			(one) => one.sponsors?.[0] === sponsors[0],
		);
		if (related.length >= meshLimits.delegated) {
			const message = `${sponsors[0]} has let ${meshLimits.delegated} processes join.`;
			throw new FlotillaError('FLOTILLA_OVERLOADED', message);
		}
		return this.newToken(services, sponsors);
	}

	/** Exchanges a token for a certificate. Throws `FLOTILLA_UNAUTHENTICATED`, or like `admit`. */
	join(text: string, publicKey: string): string {
		const digest = hash('sha256', text);
		const token = this.#tokens.get(digest);
		if (token === undefined || this.#wallMs >= token.expiresAtMs)
			throw rejectedToken('is unknown, or older than 10 minutes');
		if (token.used?.publicKey === publicKey) return token.used.certificate;
		if (token.used !== undefined) throw rejectedToken('was used by another process');
		const certificate = this.admit(token.services, publicKey, { sponsors: token.sponsors });
		this.#tokens.set(digest, { ...token, used: { publicKey, certificate } });
		return certificate;
	}

	/**
	 * Signs the first certificate of a process that has proved its right. Attackers cannot use up the rate of joins.
	 *
	 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`, `FLOTILLA_RATE_LIMITED`, `FLOTILLA_OVERLOADED`
	 */
	admit(
		services: readonly string[],
		publicKey: string,
		origin?: Pick<Joined, 'sponsors' | 'pod'>,
	): string {
		this.#checkServices(services);
		const retryAfterMs = this.#joins.take('', this.#nowMs);
		if (retryAfterMs > 0) {
			const message = `${meshLimits.joinsPerMinute} processes have joined within a minute.`;
			throw new FlotillaError('FLOTILLA_RATE_LIMITED', message, { details: { retryAfterMs } });
		}
		const process = { name: `${services[0]}-${this.#randomHex(6)}`, services, ...origin };
		const certificate = this.#sign(process, publicKey);
		const issuedAtMs = Math.floor(this.#wallMs);
		const leaf = {
			authority: this.#signerId,
			issuedAtMs,
			expiresAtMs: issuedAtMs + this.#parts.certificateMs,
		};
		// It stores the snapshot from the response together with its certificate.
		const trusts = this.snapshot.authorities.map(authorityId);
		this.#roster.heard(
			{ ...process, ...leaf, trusts, revision: 0, instance: null, nack: null },
			this.#nowMs,
		);
		return certificate;
	}

	/** @throws {FlotillaError} `FLOTILLA_UNAUTHENTICATED`: the process was removed. */
	checkJoined(name: string): void {
		this.#roster.get(name);
	}

	/** The entry of a process in the registry. */
	instanceOf(name: string): Joined['instance'] {
		return this.#roster.get(name).instance;
	}

	renew(name: string, publicKey: string): string {
		return this.#sign(this.#roster.get(name), publicKey);
	}

	report(name: string, { calls, meshTimeMs, ...report }: Report): ReportResponse {
		const { services, sponsors, pod } = this.#roster.get(name);
		this.#roster.heard({ ...report, name, services, sponsors, pod }, this.#nowMs);
		this.#calls.add(
			calls.filter(({ from, to }) => services.includes(to) && this.#services.includes(from)),
		);
		const mustRenew = report.authority !== this.#signerId || isDue(report, this.#wallMs);
		// Another process could turn the time back, and use expired tokens.
		if (services.includes(gatewayName)) this.#epochMs ??= meshTimeMs - this.#nowMs;
		return {
			mustRenew,
			meshTimeMs: this.#epochMs === undefined ? null : this.#epochMs + this.#nowMs,
		};
	}

	/** Begins to replace the authority that signs now. If that is the new one of a rotation, another rotation follows. */
	rotate(): void {
		const next = this.#authorities.next ?? newAuthority(this.#policy.domain, this.#wallMs);
		this.#authorities = { ...this.#authorities, next };
	}

	/**
	 * Removes a process and all that it has let join, because the thief of its key may be among them.
	 *
	 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: there is no such process.
	 */
	remove(name: string): void {
		const { all } = this.#roster;
		const removed = all.filter((one) => one.name === name || one.sponsors?.includes(name));
		if (removed.length === 0) {
			const names = all.map((process) => process.name);
			invalid(`Nothing was removed: ${unknownName('process', name, names)}`);
		}
		for (const process of removed) this.#roster.remove(process.name);
		for (const [digest, { used, sponsors }] of this.#tokens) {
			// A repeated join would get the latest snapshot.
			const isOwn =
				used && new X509Certificate(used.certificate).subjectAltName?.includes(`/${name},`);
			if (isOwn || sponsors?.includes(name)) this.#tokens.delete(digest);
		}
	}

	/** Call it regularly: forgets expired tokens and processes, and continues a rotation. */
	tick(): void {
		const { certificateMs } = this.#parts;
		for (const [digest, { expiresAtMs }] of this.#tokens) {
			if (this.#wallMs >= expiresAtMs) this.#tokens.delete(digest);
		}
		for (const process of this.#roster.all) {
			const lifeMs = Math.min(process.expiresAtMs - process.issuedAtMs, meshLimits.certificateMs);
			if (this.#roster.silentMs(process, this.#nowMs) > Math.max(lifeMs, certificateMs))
				this.#roster.remove(process.name);
		}
		const next = nextStep(this.#authorities, this.#roster.all);
		const readyAtMs = this.#readyAtMs ?? this.#nowMs;
		this.#readyAtMs = next && readyAtMs;
		if (next === undefined || this.#nowMs - readyAtMs < settleMs(certificateMs)) return;
		this.#authorities = next;
		this.#readyAtMs = undefined;
	}

	/** Makes a certificate for the control plane itself. */
	ownIdentity(): Identity {
		const privateKey = newPrivateKey();
		const own = { name: controlPlaneName, services: [] };
		return { privateKey, certificate: this.#sign(own, publicKeyOf(privateKey)) };
	}

	#sign({ name, services }: Pick<Joined, 'name' | 'services'>, publicKey: string): string {
		const { domain } = this.#policy;
		return signLeaf(this.#authorities.signing, {
			uris: [`spiffe://${domain}/${name}`],
			dnsNames: services.map((service) => `${service}.${domain}`),
			publicKey,
			nowMs: this.#wallMs,
			lifeMs: this.#parts.certificateMs,
		});
	}

	#checkServices(services: readonly string[]): void {
		if (services.length === 0 || services.length > meshLimits.servicesOfProcess) {
			invalid(
				`A process runs 1 to ${meshLimits.servicesOfProcess} services, not ${services.length}.`,
			);
		}
		const unknown = services.find((service) => !this.#services.includes(service));
		if (unknown !== undefined)
			invalid(`In this mesh ${unknownName('service', unknown, this.#services)}`);
	}

	#randomHex(sizeBytes: number): string {
		return Buffer.from(this.#parts.host.crypto.randomBytes(sizeBytes)).toString('hex');
	}

	get #signerId(): string {
		return authorityId(this.#authorities.signing.certificate);
	}

	get #nowMs(): number {
		return this.#parts.host.clock.monotonicMs();
	}

	get #wallMs(): number {
		return this.#parts.host.clock.wallMs();
	}
}

function invalid(message: string): never {
	throw new FlotillaError('FLOTILLA_INPUT_INVALID', message);
}

function rejectedToken(reason: string): FlotillaError {
	const message = `The join token ${reason}. Make a new one with \`flotilla mesh token\`.`;
	return new FlotillaError('FLOTILLA_UNAUTHENTICATED', message);
}
