import type { Consistency } from '../../context/consistency.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { Host } from '../../host/host.ts';
import { type Endpoint, type Registry, serviceName, withoutShard } from '../../host/registry.ts';
import { Bulkhead } from '../resilience/bulkhead.ts';
import { RetryBudget } from '../resilience/retry-budget.ts';
import type { Link, Links } from './links.ts';
import type { Policy } from './policy.ts';
import { type CallKind, platformCall, Target } from './target.ts';
import { cheaperOfTwo } from './two-choices.ts';

export interface CalledServiceParts {
	readonly host: Pick<Host, 'clock' | 'random'>;
	readonly registry: Registry;
	readonly links: Links;
	/** The zone of this process. */
	readonly zone: string | undefined;
}

/** The state of the way to one service on one instance. */
export interface LinkState {
	/** The called service, with its major version. */
	readonly service: string;
	/** `10.0.0.4:7400` */
	readonly endpoint: string;
	/** The name of the instance; `null` while it is not connected. */
	readonly instance: string | null;
	/** Whether calls pass: `closed`. See `CircuitBreaker`. */
	readonly breaker: 'closed' | 'open' | 'half-open';
	readonly inFlight: number;
	readonly lastFailure: string | null;
}

/** The instances of one release; or those without one that have the same weight. */
interface Release {
	weight: number;
	/** Those in the zone of this process, or all when zones are not given. */
	readonly near: Target[];
	readonly far: Target[];
	/** The last choice among the near ones. */
	last?: Target | undefined;
}

interface FailedAt {
	readonly address: string;
	readonly failure: FlotillaError;
}

/** An instance of another zone gets a call only when those of this zone cost so many times as much. */
const FAR_COST = 4;

/** The most instances that an error names, of other versions or out of reach. */
const OTHERS_SHOWN = 3;

/** A service in other processes: chooses the instance for each call, and holds what bounds the calls to it. */
export class CalledService {
	readonly policy: Policy;
	readonly bulkhead: Bulkhead;
	readonly budget: RetryBudget = new RetryBudget();
	/** The name with its major version, and perhaps a shard: `orders@1`. */
	readonly #name: string;
	/** The name that the registry knows. */
	readonly #listedAs: string;
	readonly #parts: CalledServiceParts;
	#endpoints: readonly Endpoint[] | undefined;
	#targets = new Map<Link, Target>();
	#releases: readonly Release[] = [];

	constructor(name: string, policy: Policy, parts: CalledServiceParts) {
		this.policy = policy;
		this.bulkhead = new Bulkhead(policy.concurrency);
		this.#name = name;
		this.#listedAs = withoutShard(name);
		this.#parts = parts;
	}

	/**
	 * The instances in the registry. When it lists none of this major version, those of all others: it may lag behind an
	 * upgrade, and else the error can name them.
	 */
	get endpoints(): readonly Endpoint[] {
		const { registry } = this.#parts;
		const endpoints = registry.instancesOf(this.#listedAs);
		return endpoints.length > 0 ? endpoints : registry.instancesOf(serviceName(this.#name));
	}

	/** The known instances. */
	get targets(): readonly Target[] {
		this.#refresh();
		return [...this.#targets.values()];
	}

	/** Describes the connection to each known instance, for operators. */
	get links(): readonly LinkState[] {
		// The registry also lists the instances of the other shards.
		const own = this.targets.filter(
			({ link, connection }) => connection ?? !link.connection?.serves.has(this.#listedAs),
		);
		return own.map(({ address, link, connection, worstRecord: { breaker, failure } }) => ({
			service: this.#name,
			endpoint: address,
			instance: connection?.peer ?? null,
			breaker: breaker.state,
			inFlight: connection?.inFlight ?? 0,
			lastFailure: (link.failure ?? failure)?.message ?? null,
		}));
	}

	/** The number of instances whose circuit breaker is not closed. */
	get openBreakers(): number {
		return [...this.#targets.values()].filter(
			({ worstRecord }) => worstRecord.breaker.state !== 'closed',
		).length;
	}

	/** Reads the registry again before the next call, because links may have gone. */
	registryChanged(): void {
		this.#endpoints = undefined;
	}

	/**
	 * Chooses an instance; returns a promise if one must be connected first.
	 *
	 * @param avoid The instance to choose only if there is no other.
	 * @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`, or a rejection with it: none can be reached, or the
	 *   circuit breakers of all are open.
	 */
	choose(avoid?: Target, call: CallKind = platformCall): Target | Promise<Target> {
		const level = call.consistency;
		this.#refresh();
		const nowMs = this.#parts.host.clock.monotonicMs();
		for (const release of this.#byWeight()) {
			const chosen = this.#cheapest(release, nowMs, level, (target) => target === avoid);
			if (chosen !== undefined) return chosen;
		}
		if (avoid?.costAt(nowMs, level) !== undefined) return avoid;
		const impaired = this.targets.find((target) => target.isWorthTrying(call));
		if (impaired !== undefined) return impaired;
		// It may be back soon. If another one becomes available first, the call goes there, too.
		const stalled = this.targets.find(
			({ connection, records }) =>
				connection?.stallWatch.isStalled && records[level].breaker.allows(nowMs),
		);
		if (stalled !== undefined) return stalled;
		const unconnected = [...this.#targets.values()].filter(({ link }) => !link.connection);
		// Paused ones too: they may be back, and no other is left.
		const connecting = unconnected.map((target) => this.#connected(target));
		if (connecting.length > 0) return Promise.any(connecting).catch(() => this.#reject(level));
		return this.#reject(level);
	}

	/** Another instance that may get a call now; `undefined` when there is none. */
	connectedBeside(targets: ReadonlySet<Target>, level: Consistency): Target | undefined {
		const nowMs = this.#parts.host.clock.monotonicMs();
		return this.#releases
			.map((release) => this.#cheapest(release, nowMs, level, (target) => targets.has(target)))
			.find((other) => other !== undefined);
	}

	async #connected(target: Target): Promise<Target> {
		await this.#parts.links.connect(target.link, true);
		if (target.connection !== undefined) return target;
		throw new Error('It does not run the service, or is stopping.');
	}

	/** The releases in a random order, by their weights: the first one gets the call if it can. */
	#byWeight(): readonly Release[] {
		const releases = this.#releases;
		if (releases.length < 2) return releases;
		const total = releases.reduce((sum, { weight }) => sum + weight, 0);
		let left = this.#parts.host.random.next() * total;
		const first = releases.findIndex(({ weight }) => {
			left -= weight;
			return left < 0;
		});
		return [...releases.slice(first), ...releases.slice(0, first)];
	}

	#cheapest(
		release: Release,
		nowMs: number,
		level: Consistency,
		isAvoided: (target: Target) => boolean,
	): Target | undefined {
		const { near, far, last } = release;
		const { host, links } = this.#parts;
		const costOf = (target: Target): number | undefined => {
			if (target.link.connection === undefined) void links.connect(target.link);
			return isAvoided(target) ? undefined : target.costAt(nowMs, level);
		};
		const here = cheaperOfTwo(near, costOf, host.random, last);
		release.last = here;
		if (far.length === 0) return here;
		const there = cheaperOfTwo(far, costOf, host.random);
		if (here === undefined || there === undefined) return here ?? there;
		// The latency of an instance that gets no calls is soon forgotten, so costs would keep sending some reads far away.
		if (level !== 'strong' && !here.isInTrouble(nowMs, level)) return here;
		return (costOf(here) ?? 0) <= FAR_COST * (costOf(there) ?? 0) ? here : there;
	}

	/** Reads the registry again if it has changed. */
	#refresh(): void {
		const { links, zone } = this.#parts;
		const { endpoints } = this;
		if (endpoints === this.#endpoints) return;
		this.#endpoints = endpoints;
		const known = this.#targets;
		this.#targets = new Map();
		const releases = new Map<string | number, Release>();
		for (const endpoint of endpoints) {
			const link = links.to(endpoint);
			const target = known.get(link) ?? new Target(this.#name, link);
			this.#targets.set(link, target);
			const { weight = 1, release: name = weight } = endpoint;
			const release = releases.get(name) ?? { weight: 0, near: [], far: [] };
			releases.set(name, release);
			release.weight += weight;
			const isFar = zone !== undefined && endpoint.zone !== undefined && endpoint.zone !== zone;
			release[isFar ? 'far' : 'near'].push(target);
		}
		this.#releases = [...releases.values()];
	}

	#reject(level: Consistency): never {
		const service = this.#name;
		const targets = [...this.#targets.values()];
		const failed = targets.flatMap(({ address, connection, records }) => {
			const { failure } = records[level];
			return connection && failure ? [{ address, failure }] : [];
		});
		const details = { service, instances: targets.map(({ address }) => address) };
		const cause =
			failed.at(-1)?.failure ?? targets.findLast(({ link }) => link.failure)?.link.failure;
		const hasExpired = ({ link }: Target): boolean =>
			isFlotillaError(link.failure, 'FLOTILLA_IDENTITY_EXPIRED');
		if (cause !== undefined && targets.every(hasExpired)) throw cause;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', this.#reason(targets, failed), {
			details,
			cause,
		});
	}

	#reason(targets: readonly Target[], failed: readonly FailedAt[]): string {
		const service = this.#name;
		if (targets.length === 0) return `The registry lists no instance of ${service}.`;
		if (failed.length > 0) {
			const failures = failed.map(({ address, failure }) => `${address} with ${failure.code}`);
			return `Too many calls to ${service} failed, at ${failures.join(', ')}: it gets no others for some seconds.`;
		}
		const servesAnother = ({ link }: Target) => link.connection?.serves.has(this.#listedAs);
		if (service !== this.#listedAs && targets.some(servesAnother))
			return `No instance of ${this.#listedAs} that can be reached serves shard ${service.slice(this.#listedAs.length + 1)}.`;
		const others = targets.flatMap(({ address, link }) => {
			const versions = [...(link.connection?.serves ?? [])].filter((name) => name.includes('@'));
			const other = versions.find((name) => serviceName(name) === serviceName(service));
			return other === undefined ? [] : [`${other} does at ${address}`];
		});
		if (others.length > 0) {
			const description = others.slice(0, OTHERS_SHOWN).join(', ');
			return `${service} runs nowhere; ${description}.`;
		}
		const failures = targets.flatMap(({ address, link }) =>
			link.failure === undefined ? [] : [`${address} with ${codeOf(link.failure)}`],
		);
		const why = failures.length === 0 ? '' : `: ${failures.slice(0, OTHERS_SHOWN).join(', ')}`;
		return `None of the ${targets.length} known instances of ${service} can be reached${why}.`;
	}
}

function codeOf(error: Error): string {
	return isFlotillaError(error) ? error.code : error.message;
}
