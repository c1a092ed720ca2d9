import type { Administration } from '../../admin/administer.ts';
import { sameJson } from '../../call/input-digest.ts';
import type { LoggedType } from '../../contract/compile-events.ts';
import type { Contract } from '../../contract/contract.ts';
import { TenantIds } from '../../database/migrations/tenant-ids.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { AnyAggregate, Service } from '../../service/service.ts';
import type { Feature } from '../../service/uses.ts';
import type { TransactionPart } from '../../work/transaction-part.ts';
import { checkPersonal } from '../events/model/erasure-rules.ts';
import { checkSchemaVersions } from '../events/runner/schema-versions.ts';
import type { EventStore } from './administration.ts';
import { checkRenamed, findDeletedEvent } from './event-names.ts';
import type { Model } from './fold.ts';
import { aggregatesMigrations } from './migration.ts';
import { modelOf, repositoriesMember, throwInvalidAggregate } from './model.ts';
import { Repository } from './repository.ts';
import { Sealer } from './sealer.ts';
import { codeHashOf, SnapshotCache } from './snapshots.ts';
import { streamIds } from './streams.ts';

/** Stores the aggregates of a service. Each aggregate brings this feature along. */
export const eventSourcing: Feature = feature({
	name: 'eventSourcing',
	migrations: aggregatesMigrations,
	create: (parts) => new EventSourcing(parts),
});

class EventSourcing implements FeatureInstance {
	readonly #parts: FeatureParts;
	readonly #stores: EventStore[] = [];
	#codeVersion: string | undefined;

	constructor(parts: FeatureParts) {
		this.#parts = parts;
	}

	implemented({ contract, aggregates = [] }: Service): void {
		const [first] = aggregates;
		if (first === undefined) return;
		const { units, host } = this.#parts;
		const unit =
			units.get(contract.name) ??
			throwInvalidAggregate(
				first.name,
				`the service '${contract.name}' has no database; give it \`migrations: []\``,
			);
		const cache = new SnapshotCache();
		const ids = new TenantIds(streamIds, unit.database);
		const repositories = new Map<AnyAggregate, Repository>();
		for (const made of aggregates) {
			if (aggregates.find(({ name }) => name === made.name) !== made) {
				throwInvalidAggregate(made.name, `the service '${contract.name}' has two of this name`);
			}
			const model = withContract(modelOf(made), contract);
			const codeHash = (): string => codeHashOf(host.crypto, model, this.#release);
			repositories.set(
				made,
				new Repository({
					model,
					codeHash,
					cache,
					ids,
					service: contract.name,
					isShared: unit.database.kind !== 'embedded',
					transactionBytes: unit.database.transactionBytes,
					limits: unit.limits,
				}),
			);
		}
		const sealer = new Sealer(unit.database, this.#parts);
		unit.join(partOf(repositories, sealer));
		this.#stores.push({
			service: contract.name,
			unit,
			ids,
			repositories: [...repositories.values()],
			sealer,
		});
	}

	/** A process that does not know the version of its code trusts only its own snapshots. */
	readonly #release = (): string => {
		const { random } = this.#parts.host;
		this.#codeVersion ??= `process ${random.uint32()} ${random.uint32()}`;
		return this.#codeVersion;
	};

	async admin(): Promise<Administration> {
		const { administerAggregates } = await import('./administration.ts');
		return administerAggregates(this.#stores, this.#parts.host);
	}

	/** Fails if streams contain an undeclared event. Only warns if other, possibly newer, instances run. */
	async start(): Promise<void> {
		const { telemetry, codeVersion } = this.#parts;
		const all = this.#stores.flatMap(({ repositories }) => repositories);
		if (all.some(({ model }) => model.revision === undefined))
			this.#codeVersion = await codeVersion?.();
		for (const { unit, repositories, sealer } of this.#stores) {
			const { database } = unit;
			const names = repositories.map(({ model }) => model.name);
			await database.snapshot((session) => checkRenamed(session, names));
			sealer.wake();
			for (const { model } of repositories) {
				// A published event may have been private before.
				const types = [...model.events.values()].map((type) => ({
					...type,
					address: `${model.name}/${type.name}`,
				}));
				await checkSchemaVersions(types, {
					database,
					telemetry,
					code: 'FLOTILLA_AGGREGATE_UNREADABLE',
				});
				const error = await database.transaction(
					(session) => findDeletedEvent(session, model),
					'read-committed',
				);
				if (error === undefined) continue;
				if (database.kind === 'embedded') throw error;
				telemetry.log('warn', error.message, { service: database.name });
			}
		}
	}

	async close(): Promise<void> {
		await Promise.all(this.#stores.map(({ sealer }) => sealer.close()));
	}
}

/** Gives each handle `t` the repositories, and wakes the sealer after transactions that have used one. */
function partOf(
	repositories: ReadonlyMap<AnyAggregate, Repository>,
	sealer: Sealer,
): TransactionPart {
	return {
		read: () => ({ [repositoriesMember]: repositories }),
		begin: () => {
			let isUsed = false;
			const get = (made: AnyAggregate): Repository | undefined => {
				isUsed = true;
				return repositories.get(made);
			};
			const committed = (): void => {
				if (isUsed) sealer.wake();
			};
			return { members: { [repositoriesMember]: { get } }, committed };
		},
	};
}

/** Replaces the events of an aggregate by those of the contract that have their names. */
export function withContract(model: Model, contract: Contract): Model {
	const typeOf = (own: LoggedType): LoggedType => {
		const published = contract.events.get(own.name);
		if (published === undefined) {
			if (own.erases)
				throwInvalidAggregate(model.name, `'${own.name}' erases, so the contract must have it too`);
			checkPersonal(own, contract);
			return own;
		}
		if (published.reach !== 'durable') {
			throwInvalidAggregate(
				model.name,
				`${published.address} is not stored: its reach is 'every instance'`,
			);
		}
		if ((published.allTenants ?? false) !== model.allTenants) {
			throwInvalidAggregate(model.name, `it and ${published.address} must agree on \`allTenants\``);
		}
		const { unversioned = published.unversioned, personal = published.personal } = own;
		const upcasters = own.upcasters.length > 0 ? own.upcasters : published.upcasters;
		const isSame =
			sameJson([own.data.json, personal], [published.data.json, published.personal]) &&
			unversioned === published.unversioned &&
			upcasters.length === published.upcasters.length &&
			upcasters.every((one, index) => one === published.upcasters[index]) &&
			(published.erases || !own.erases);
		if (isSame) return { ...published, data: own.data };
		return throwInvalidAggregate(
			model.name,
			`'${own.name}' differs from ${published.address}. Use the same schema and leave the options to the contract, or choose another name`,
		);
	};
	return { ...model, events: new Map([...model.events].map(([name, own]) => [name, typeOf(own)])) };
}
