import {
	decodeClaim,
	encodeClaim,
	type LockClaim,
	type LockPlace,
	type LockQueues,
	type LockTicket,
} from 'flotilla/engine';
import type { JsonGateway } from './json-gateway.ts';

interface RangeResponse {
	readonly kvs?: readonly {
		readonly key: string;
		readonly value: string;
		readonly create_revision: string;
	}[];
	readonly count?: string;
}

interface TransactionResponse {
	readonly header: { readonly revision: string };
	readonly succeeded: boolean;
	readonly responses: readonly { readonly response_range?: RangeResponse }[];
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** The range of all keys below a path that ends with a slash, after which `0` sorts. */
const below = (path: string): object => ({
	key: base64(path),
	range_end: base64(`${path.slice(0, -1)}0`),
});

/**
 * The recipe of etcd's own `concurrency.Mutex`: each claim is a key with a lease, the revision of its creation is its
 * token, and a waiter watches only the key before its own.
 */
export function etcdLocks(gateway: JsonGateway, path: string): LockQueues {
	return {
		ticket: (claim) => new EtcdTicket(gateway, `${path}${encodeURIComponent(claim.name)}/`, claim),
		async list() {
			const { kvs = [] } = await gateway.call<RangeResponse>('kv/range', below(path));
			return kvs.map(({ value, create_revision }) => ({
				...decodeClaim(Buffer.from(value, 'base64').toString()),
				token: Number(create_revision),
			}));
		},
		close: async () => gateway.close(),
	};
}

class EtcdTicket implements LockTicket {
	readonly #gateway: JsonGateway;
	readonly #claim: LockClaim;
	readonly #queue: object;
	readonly #key: string;
	#lease: string | undefined;
	#token = 0;

	constructor(gateway: JsonGateway, path: string, claim: LockClaim) {
		this.#gateway = gateway;
		this.#claim = claim;
		this.#queue = below(path);
		this.#key = base64(`${path}${claim.id}`);
	}

	/** A repeated put keeps its revision. The count may then include later claims, which `wait` finds out at once. */
	async take(): Promise<LockPlace> {
		const lifetime = { TTL: Math.ceil(this.#claim.ttlMs / 1_000) };
		this.#lease = (await this.#gateway.call<{ ID: string }>('lease/grant', lifetime)).ID;
		const { responses = [] } = await this.#gateway.call<TransactionResponse>('kv/txn', {
			success: [
				{
					request_put: {
						key: this.#key,
						value: base64(encodeClaim(this.#claim)),
						lease: this.#lease,
					},
				},
				{ request_range: { key: this.#key, keys_only: true } },
				{ request_range: { ...this.#queue, count_only: true } },
			],
		});
		const [, own, all] = responses.map(({ response_range }) => response_range);
		if (own?.kvs?.[0] === undefined) throw expired();
		this.#token = Number(own.kvs[0].create_revision);
		return { token: this.#token, ahead: Number(all?.count) - 1 };
	}

	async wait(signal: AbortSignal): Promise<void> {
		const earlier = { ...this.#queue, max_create_revision: this.#token - 1, keys_only: true };
		for (;;) {
			signal.throwIfAborted();
			// The lease of a waiter may have expired too, so one transaction checks both (etcd issue 11456).
			const { succeeded, responses, header } = await this.#gateway.call<TransactionResponse>(
				'kv/txn',
				{
					compare: [{ key: this.#key, target: 'CREATE', create_revision: this.#token }],
					success: [
						{
							request_range: { ...earlier, sort_target: 'CREATE', sort_order: 'DESCEND', limit: 1 },
						},
					],
				},
			);
			if (!succeeded) throw expired();
			const key = responses?.[0]?.response_range?.kvs?.[0]?.key;
			if (key === undefined) return;
			await this.#gateway.watch({ key, start_revision: Number(header?.revision) + 1 }, signal);
		}
	}

	async renew(): Promise<boolean> {
		const { result } = await this.#gateway.call<{ result: { TTL?: string } }>('lease/keepalive', {
			ID: this.#lease,
		});
		// A deposed leader may still confirm a lease. A read needs a majority.
		const { kvs } = await this.#gateway.call<RangeResponse>('kv/range', {
			key: this.#key,
			keys_only: true,
		});
		return Number(result?.TTL) > 0 && kvs !== undefined;
	}

	async release(): Promise<void> {
		if (this.#lease !== undefined) await this.#gateway.call('lease/revoke', { ID: this.#lease });
	}
}

function expired(): Error {
	return new Error('The lease of the claim has expired on etcd.');
}
