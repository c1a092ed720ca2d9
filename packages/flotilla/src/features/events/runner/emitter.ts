import type { Context } from '../../../context/context.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { TenantIds } from '../../../database/migrations/tenant-ids.ts';
import type { Nesting } from '../../../database/session/savepoints.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import { Throttle } from '../../../host/throttle.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import type { TransactionPart, TransactionRun } from '../../../work/transaction-part.ts';
import type { UnitOfWork } from '../../../work/unit-of-work.ts';
import { eventLimits } from '../limits.ts';
import type { Emitting } from '../model/major-versions.ts';
import {
	changedMessage,
	commitMessageOf,
	isCommitMessage,
	keysOf,
	readersMessage,
} from '../model/notifications.ts';
import { latest, tokenText } from '../model/token.ts';
import { Mentions } from '../store/mentions.ts';
import { personIds } from '../store/persons.ts';
import { AwaitedOutcomes } from './awaited-outcomes.ts';
import type { Broadcaster } from './broadcaster.ts';
import { ChangeSignal } from './change-signal.ts';
import { Emission, type EmissionParts } from './emission.ts';
import type { LogDispatcher } from './log-dispatcher.ts';
import { LogEpochs } from './log-epochs.ts';
import { type LogHandle, LogWriter, logMember } from './log-writer.ts';
import { OpenStreams } from './open-streams.ts';

export interface EmitterParts extends Emitting {
	readonly unit: UnitOfWork;
	readonly host: Host;
	readonly telemetry: Telemetry;
	/** Only aggregates need the log behind the handle of a snapshot. */
	readonly hasAggregates?: boolean;
}

/** Adds the events of one service to its transactions, and announces them after the commit. */
export class Emitter implements TransactionPart {
	/** Signals the changed ordering keys to live queries. */
	readonly changes: ChangeSignal;
	readonly outcomes: AwaitedOutcomes;
	readonly streams: OpenStreams;
	readonly epochs: LogEpochs;
	readonly read: TransactionPart['read'];
	/** Must be set before the first transaction. */
	dispatcher: LogDispatcher | undefined;
	/** Set with `dispatcher` if the contract has events for every instance. */
	broadcaster: Broadcaster | undefined;
	readonly #parts: EmitterParts;
	readonly #types: EmissionParts['types'];
	readonly #mentions = new Mentions();
	readonly #persons: TenantIds;
	readonly #announceChange: Throttle;

	constructor(parts: EmitterParts) {
		this.#parts = parts;
		this.#types = Object.fromEntries(parts.contract.events);
		this.#persons = new TenantIds(personIds, parts.unit.database);
		this.changes = new ChangeSignal(parts.host.clock);
		this.outcomes = new AwaitedOutcomes(this.changes);
		this.epochs = new LogEpochs({ ...parts, database: parts.unit.database });
		const { database } = parts.unit;
		const { clock } = parts.host;
		this.streams = new OpenStreams({ database, clock, changes: this.changes });
		this.#announceChange = new Throttle(clock, databaseLimits.pollIntervalMs / 2, () =>
			database.notify(changedMessage),
		);
		if (parts.hasAggregates) this.read = (context, session) => this.#read(context, session);
		parts.unit.hooks.add({ changed: () => this.#changed() });
		parts.unit.join(this);
		parts.unit.database.onNotify((message) => this.#notified(message));
	}

	begin(context: Context, session: SqlSession, _t: unknown, nesting: Nesting): TransactionRun {
		const { contract, host, unit } = this.#parts;
		const { clock, random, crypto } = host;
		// The outcome of its commit may stay unknown, and then only a poll finds its events.
		this.dispatcher?.expectWork();
		const emission = new Emission({
			types: this.#types,
			service: this.#parts,
			context,
			nesting,
			clock,
			random,
			limits: unit.limits,
		});
		const mentions = this.#mentions;
		const isShared = unit.database.kind !== 'embedded';
		const access = { session, context, crypto, mentions, persons: this.#persons };
		const log = new LogWriter(access, emission, isShared);
		const token = (): string =>
			tokenText({
				service: contract.name,
				shard: unit.fence?.shard,
				place: emission.lastId ?? log.events.at(-1)?.id ?? latest,
			});
		return {
			members: { emit: emission.emit, token, [logMember]: log },
			savepoint: () => log.savepoint(),
			write: () => log.close(),
			recorded: (key) => mentions.record(session, context, key),
			committed: (wasPrepared) => {
				this.broadcaster?.send(emission.broadcasts);
				if (log.hasErased) unit.database.purge?.();
				if (log.events.length > 0) this.#committed(log, wasPrepared);
				else if (nesting.hasWork) this.#changed();
				this.outcomes.committed(context, log.events);
			},
			failed: () => {
				if (log.mayLeaveGap) this.dispatcher?.settleSoon();
			},
		};
	}

	#read(context: Context, session: SqlSession): object {
		const { crypto } = this.#parts.host;
		const log: LogHandle = {
			access: { session, context, crypto, mentions: this.#mentions, persons: this.#persons },
		};
		return { [logMember]: log };
	}

	/**
	 * Makes every instance list the readers again. Call it without a change too, because an earlier attempt may have crashed
	 * after its commit.
	 */
	announceReaders(): void {
		this.dispatcher?.readersChanged();
		this.#parts.unit.database.notify(readersMessage);
	}

	/** Stops the work for live queries. */
	close(): Promise<void> {
		this.#announceChange.flush();
		return this.streams.close();
	}

	#changed(): void {
		this.dispatcher?.expectWork();
		this.streams.anyChanged();
		if (this.#parts.unit.database.kind !== 'embedded') this.#announceChange.request();
	}

	#committed(log: LogWriter, wasPrepared: boolean): void {
		const keys = [...new Set(log.events.map(({ orderingKey }) => orderingKey))];
		this.streams.keysChanged(keys);
		this.#parts.unit.hooks.appended();
		const { stored } = log;
		const last = stored.at(-1);
		if (last !== undefined) {
			this.epochs.committed(last);
			// The events of a transaction have consecutive positions.
			if (last.position % eventLimits.settlingInterval < stored.length)
				this.dispatcher?.settleSoon();
		}
		if (wasPrepared) this.dispatcher?.numberSoon();
		else this.dispatcher?.wake(stored, keys);
		this.#parts.unit.database.notify(commitMessageOf(keys));
	}

	/** Called when another process has committed events in the same database. */
	#notified(message: string): void {
		if (message === '' || message === readersMessage) this.dispatcher?.readersChanged();
		if (message === changedMessage) this.streams.anyChanged();
		if (!isCommitMessage(message)) return;
		const keys = keysOf(message);
		if (keys === undefined) this.streams.mayHaveMissed();
		else this.streams.keysChanged(keys);
		if (message === '') this.dispatcher?.retryParked();
		this.dispatcher?.wake([], keys);
	}
}
