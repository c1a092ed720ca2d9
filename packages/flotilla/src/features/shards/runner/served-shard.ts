import { singleStatement } from '../../../database/session/single-statement.ts';
import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import { wrongShard } from '../../../errors/wrong-shard.ts';
import type { Database, SqlRow } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import { homeShard, onShard } from '../../../host/registry.ts';
import type { OwnShard } from '../../../service/feature.ts';
import type { Service } from '../../../service/service.ts';
import type { Peers } from '../../../transport/discovery/peers.ts';
import { shardLimits } from '../limits.ts';
import type { Gate } from '../model/move-life.ts';
import type { MappedShard, Placement } from '../model/placement.ts';
import { misspellingOf, type TenantTable } from '../model/table-rules.ts';
import { addGate, type GateKey, gateOf, readGate } from '../store/gates.ts';
import { type Identity, readIdentity, readShards, saveHomeId, saveShard } from '../store/map.ts';
import { excludeUnsharded } from '../store/migrations.ts';
import { addSubscriptions } from '../store/subscriptions.ts';
import { Home } from './home.ts';
import { prepareShard } from './prepare.ts';

export interface ServedShardParts {
	readonly service: Service;
	readonly database: Database;
	readonly shard: OwnShard;
	readonly host: Host;
	readonly peers: Peers;
}

/** The handler by which the shards of a service ask each other. */
export const shardsHandler = 'shards';

/** `homeId` is that of the asking shard, if it has joined. */
export type Question = { readonly service: string; readonly homeId: string | undefined } & (
	| { readonly locate: string }
	| { readonly join: MappedShard }
);

interface Welcome {
	readonly homeId: string;
	readonly subscriptions: readonly SqlRow[];
}

/** The shard of one service that this process serves. It finds out which tenants are here, and where the others are. */
export class ServedShard {
	readonly #parts: ServedShardParts;
	readonly #home: Home | undefined;
	#identity: Identity | undefined;
	#tables: readonly TenantTable[] = [];
	/** The version of each tenant's gate when it was last seen open. Transactions do not rely on it. */
	readonly #versions = new Map<string, number>();
	readonly #lookUps = new Map<string, Promise<number>>();

	constructor(parts: ServedShardParts) {
		this.#parts = parts;
		this.#home = parts.shard.number === homeShard ? new Home(parts) : undefined;
	}

	/** See `prepareShard`. */
	async prepare(): Promise<void> {
		const { database, shard } = this.#parts;
		const prepared = await prepareShard({
			...this.#parts,
			shard: shard.number,
			siblings: shard.siblings,
		});
		[this.#identity, this.#tables] = [prepared.identity, prepared.tables];
		await database.transaction(async (session) => {
			await excludeUnsharded(session);
			if (this.#home !== undefined) await saveShard(session, this.#entry);
		}, 'read-committed');
	}

	get hasJoined(): boolean {
		return this.#identity?.homeId !== undefined;
	}

	get #entry(): MappedShard {
		const { shard, id } = this.#identity as Identity;
		return { shard, id, state: this.#parts.shard.isReserved ? 'reserved' : 'open' };
	}

	/** Enters this shard into the map of the home shard. */
	async join(): Promise<void> {
		const { database } = this.#parts;
		const { homeId, subscriptions } = await this.#ask<Welcome>(homeShard, { join: this.#entry });
		if (this.hasJoined) return;
		this.#identity = await database.transaction(async (session) => {
			await addSubscriptions(session, subscriptions);
			await saveHomeId(session, homeId);
			return readIdentity(session);
		}, 'read-committed');
		database.notify('');
	}

	async shards(): Promise<readonly number[]> {
		const shards = await singleStatement(this.#parts.database, 'snapshot', readShards);
		return shards.filter(({ state }) => state !== 'joining').map(({ shard }) => shard);
	}

	/**
	 * Returns the version of a tenant's gate, which was open when this process last looked.
	 *
	 * @throws {FlotillaError} `FLOTILLA_WRONG_SHARD`; `FLOTILLA_UNAVAILABLE`: no shard knows where it is.
	 */
	admit(tenant: string): number | Promise<number> {
		const known = this.#versions.get(tenant);
		if (known !== undefined) return known;
		return this.#lookUps.getOrInsertComputed(tenant, () =>
			this.#parts.host.clock
				.detach(() => this.#lookUp(tenant))
				.finally(() => this.#lookUps.delete(tenant)),
		);
	}

	/** Call it when a tenant's gate was found to have changed. */
	forget(tenant: string): void {
		this.#versions.delete(tenant);
	}

	readGate(key: GateKey): Promise<Gate | undefined> {
		return singleStatement(this.#parts.database, 'snapshot', (session) => readGate(session, key));
	}

	/** Responds to another shard. */
	async answer(question: Question): Promise<Welcome | Placement | null> {
		const { database, shard } = this.#parts;
		const homeId = this.#identity?.homeId;
		if (homeId !== undefined && (question.homeId ?? homeId) !== homeId) {
			const message = `The database of '${database.name}' for shard 1 is not the one that the other shards have joined. Point 'databases' at that, or restore it.`;
			throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
		}
		if ('join' in question) {
			const subscriptions = await (this.#home as Home).join(question.join);
			return { homeId: homeId as string, subscriptions };
		}
		if (this.#home !== undefined) return this.#home.place(question.locate);
		const gate = await this.readGate(gateOf(question.locate));
		return gate?.state === 'open' ? { shard: shard.number, version: gate.version } : null;
	}

	async #lookUp(tenant: string): Promise<number> {
		const { database, shard } = this.#parts;
		const misspelling = misspellingOf(tenant, this.#tables);
		if (misspelling !== undefined)
			throw new FlotillaError(
				'FLOTILLA_CROSS_SHARD',
				`'${database.name}' is sharded, so ${misspelling}.`,
			);
		const key = gateOf(tenant);
		let gate = await this.readGate(key);
		if (gate?.state !== 'open') {
			const placement = await this.#locate(tenant);
			if (placement.shard !== shard.number)
				throw wrongShard({ service: database.name, tenant, shard: placement.shard });
			if (!this.hasJoined) await this.#joinForCall();
			// A move leaves a closed gate behind, so a placement that it has overtaken opens none.
			gate = await database.transaction(async (session) => {
				await addGate(session, key, { state: 'open', version: placement.version });
				return readGate(session, key);
			}, 'read-committed');
		}
		if (gate?.state !== 'open')
			throw wrongShard({ service: database.name, tenant, shard: undefined });
		if (this.#versions.size >= shardLimits.knownTenants) this.#versions.clear();
		this.#versions.set(tenant, gate.version);
		return gate.version;
	}

	/** The caller then tries another instance, which may have the right database. */
	#joinForCall(): Promise<void> {
		const { database, shard } = this.#parts;
		return this.join().catch((cause: unknown) => {
			const message = `This instance has not joined '${database.name}' as shard ${shard.number}.`;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause });
		});
	}

	/** Without the home shard, only new tenants and its own are unavailable: each other shard knows whom it serves. */
	async #locate(tenant: string): Promise<Placement> {
		if (this.#home !== undefined) return this.#home.place(tenant);
		try {
			return await this.#ask<Placement>(homeShard, { locate: tenant });
		} catch (error) {
			if (isFlotillaError(error, 'FLOTILLA_DATA_MISMATCH')) throw error;
			const asked = (await this.#otherShards()).map(async (shard) => {
				const placement = await this.#ask<Placement | null>(shard, { locate: tenant });
				return placement ?? Promise.reject(error);
			});
			return Promise.any(asked).catch(() => Promise.reject(error));
		}
	}

	async #otherShards(): Promise<readonly number[]> {
		const { database, peers, shard } = this.#parts;
		const opening = peers.instances?.all(database.name, true) ?? [];
		const connections = await Promise.all(
			opening.map((one) => Promise.resolve(one).catch(() => undefined)),
		);
		const prefix = `${database.name}#`;
		const names = connections.flatMap((one) => [...(one?.serves ?? [])]);
		const numbers = names.flatMap((name) =>
			name.startsWith(prefix) ? Number(name.slice(prefix.length)) : [],
		);
		return [...new Set(numbers)].filter((one) => one !== homeShard && one !== shard.number);
	}

	async #ask<Response>(
		shard: number,
		question: { locate: string } | { join: MappedShard },
	): Promise<Response> {
		const { database, peers } = this.#parts;
		const service = database.name;
		const body = JSON.stringify({ service, homeId: this.#identity?.homeId, ...question });
		const response = await peers.request({ service: onShard(service, shard) }, shardsHandler, body);
		return JSON.parse(new TextDecoder().decode(response));
	}
}
