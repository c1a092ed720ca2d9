import { reportFailure } from '../../admin/failed-work.ts';
import { backgroundContext } from '../../context/background.ts';
import { servicePrincipal } from '../../context/tenant-ids.ts';
import { TraceContext } from '../../context/trace-context.ts';
import { inByteBatches, isTooLarge } from '../../database/rows/byte-batches.ts';
import type { Writer } from '../../database/session/session.ts';
import { list, type Sql, sql } from '../../database/statements/sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerMessage } from '../../host/broker.ts';
import type { Database, SqlRow } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { platformRetentionMs } from '../../work/idempotency-record.ts';
import { workLimits } from '../../work/limits.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import type { Emission } from '../events/runner/emission.ts';
import type { Inbound } from './definition.ts';
import { evaluate, unlessFailed, type Verdict } from './evaluate.ts';
import { connectorLimits } from './limits.ts';

export interface InboxParts {
	readonly inbound: Inbound;
	readonly unit: UnitOfWork;
	readonly host: Host;
	readonly telemetry: Telemetry;
}

type Outcome = 'emitted' | 'duplicate' | 'skipped' | 'failed';

/** A failed message that was too large for the database is kept without its headers and its body. */
interface KeptMessage extends BrokerMessage {
	/** Why they are missing. */
	readonly omitted?: string;
}

/** A message that has failed again. */
interface Refailed {
	readonly cursor: string;
	readonly error: string;
}

interface Evaluated {
	readonly message: KeptMessage;
	readonly verdict: Verdict;
}

/** The database of an inbound connector. One transaction moves the cursor, records the ids and emits the events. */
export class Inbox {
	readonly #parts: InboxParts;
	#accepted = 0;

	constructor(parts: InboxParts) {
		this.#parts = parts;
	}

	get database(): Database {
		return this.#parts.unit.database;
	}

	async cursor(): Promise<string | undefined> {
		const { topic } = this.#parts.inbound;
		const [row] = await this.#rows(sql`select place from feed_cursors where topic = ${topic}`);
		return row && String(row.place);
	}

	/**
	 * Takes the messages that follow a cursor; at least one.
	 *
	 * @returns Whether it took all. Otherwise another instance has moved the cursor.
	 * @throws {FlotillaError} `FLOTILLA_EVENT_UNREADABLE` at a newer schema version, after taking the messages before it.
	 */
	async take(after: string | undefined, messages: readonly BrokerMessage[]): Promise<boolean> {
		const evaluated = this.#evaluate(messages);
		for (const [index, { verdict }] of evaluated.entries()) {
			if (verdict.kind !== 'failed' || !verdict.isNewer) continue;
			if (index > 0) await this.#advance(after, evaluated.slice(0, index));
			throw new FlotillaError('FLOTILLA_EVENT_UNREADABLE', verdict.error);
		}
		return this.#advance(after, evaluated);
	}

	/** Moves the cursor past a message without decoding it, and keeps the message for an operator. */
	fail(after: string | undefined, message: BrokerMessage, error: string): Promise<boolean> {
		return this.#advance(after, [{ message, verdict: { kind: 'failed', error } }]);
	}

	/** Takes messages in as many transactions as their sizes need. */
	#advance(after: string | undefined, evaluated: readonly Evaluated[]): Promise<boolean> {
		let cursor = after;
		return inTransactions(evaluated, async (batch) => {
			const hasMoved = await this.#move(cursor, batch);
			cursor = batch.at(-1)?.message.cursor;
			return hasMoved;
		});
	}

	async #move(after: string | undefined, evaluated: readonly Evaluated[]): Promise<boolean> {
		const { inbound } = this.#parts;
		const { cursor } = (evaluated.at(-1) as Evaluated).message;
		const outcomes = await this.#enter(evaluated, async (t) => {
			const { changes } = await (after === undefined
				? t.run`insert into feed_cursors (topic, place) values (${inbound.topic}, ${cursor}) on conflict (topic) do nothing`
				: t.run`update feed_cursors set place = ${cursor} where topic = ${inbound.topic} and place = ${after}`);
			if (changes === 0) return false;
			await this.#sweep(t);
			return true;
		});
		return outcomes.length > 0;
	}

	/** Takes messages that have no cursor. `claim` runs in each of their transactions, and throws to roll it back. */
	async takeClaimed(
		messages: readonly BrokerMessage[],
		claim: (t: Writer, messages: readonly BrokerMessage[]) => Promise<void>,
	): Promise<void> {
		await inTransactions(this.#evaluate(messages), async (batch) => {
			await this.#enter(batch, async (t) => {
				await claim(
					t,
					batch.map(({ message }) => message),
				);
				await this.#sweep(t);
				return true;
			});
			return true;
		});
	}

	/**
	 * Takes a message whose sender waits, and so learns of a failure in place of an operator.
	 *
	 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`
	 */
	async accept(message: BrokerMessage): Promise<void> {
		const { inbound, unit } = this.#parts;
		const evaluated = [{ message, verdict: unlessFailed(evaluate(inbound, message, unit.limits)) }];
		// Concurrent transactions that sweep the same rows conflict, so few of them do.
		const sweeps = this.#accepted++ % Math.ceil(workLimits.sweepBatchSize / 2) === 0;
		await this.#enter(evaluated, async (t) => {
			if (sweeps) await this.#sweep(t);
			return true;
		});
	}

	async #sweep(t: Writer): Promise<void> {
		const { host, unit } = this.#parts;
		await t.run`
			delete from feed_seen where digest in (
				select digest from feed_seen where at_ms < ${host.clock.wallMs() - platformRetentionMs(unit.limits)}
				limit ${workLimits.sweepBatchSize})`;
	}

	/**
	 * Decodes failed messages again, by today's contract, and emits the valid ones, oldest first.
	 *
	 * @param cursors At least one.
	 * @returns Those that have failed again.
	 */
	async retry(cursors: readonly string[]): Promise<readonly Refailed[]> {
		const rows = await this.#rows(sql`
			select place, head, body from feed_rejected where place in (${list(cursors)}) order by entry`);
		const refailed: Refailed[] = [];
		const hasEnded = await inTransactions(this.#evaluate(rows.map(messageOf)), async (batch) => {
			if (!(await this.#reenter(batch))) return false;
			for (const { message, verdict } of batch) {
				if (verdict.kind === 'failed')
					refailed.push({ cursor: message.cursor, error: verdict.error });
			}
			return true;
		});
		// Otherwise a concurrent request has removed one of them.
		return hasEnded ? refailed : this.retry(cursors);
	}

	/** Enters failed messages again, if all of them are still there. */
	async #reenter(evaluated: readonly Evaluated[]): Promise<boolean> {
		const outcomes = await this.#enter(evaluated, async (t) => {
			const places = list(evaluated.map(({ message }) => message.cursor));
			const { changes } =
				await t.run`update feed_rejected set entry = entry where place in (${places})`;
			if (changes < evaluated.length) return false;
			for (const { message, verdict } of evaluated) {
				if (verdict.kind !== 'failed') await forget(t, message.cursor);
			}
			return true;
		});
		return outcomes.length > 0;
	}

	/** Deletes a failed message. @returns Whether it was there. */
	async discard(cursor: string): Promise<boolean> {
		let wasThere = false;
		await this.#enter([], async (t) => {
			wasThere = await forget(t, cursor);
			return wasThere;
		});
		return wasThere;
	}

	#evaluate(messages: readonly KeptMessage[]): readonly Evaluated[] {
		const { inbound, unit } = this.#parts;
		return messages.map((message) => ({
			message,
			verdict:
				message.omitted === undefined
					? evaluate(inbound, message, unit.limits)
					: { kind: 'failed', error: message.omitted },
		}));
	}

	/** Enters messages in one transaction, if `claim` agrees in it. */
	async #enter(
		evaluated: readonly Evaluated[],
		claim: (t: Writer) => Promise<boolean>,
	): Promise<readonly Outcome[]> {
		const { unit, host } = this.#parts;
		const root = TraceContext.root(host.random);
		const context = { ...backgroundContext(root) };
		const enterOne = async (t: Writer, { message, verdict }: Evaluated): Promise<Outcome> => {
			if (verdict.kind === 'failed') await this.#keep(t, message, verdict.error);
			if (verdict.kind !== 'accepted') return verdict.kind;
			const { changes } = await t.run`
				insert into feed_seen (digest, at_ms)
				values (${host.crypto.digest(verdict.identity)}, ${host.clock.wallMs()})
				on conflict (digest) do nothing`;
			if (changes === 0) return 'duplicate';
			// The events share a transaction, but each continues its own sender's trace.
			context.trace = TraceContext.parse(verdict.traceparent, undefined) ?? root;
			const { tenant } = verdict;
			context.principal =
				tenant === undefined ? undefined : servicePrincipal(unit.database.name, tenant);
			(t as Writer & Pick<Emission, 'emit'>).emit[verdict.name]?.(verdict.data);
			return 'emitted';
		};
		let outcomes: Outcome[] = [];
		await unit.transaction(context, undefined, async (t) => {
			outcomes = [];
			if (!(await claim(t))) return;
			for (const one of evaluated) outcomes.push(await enterOne(t, one));
		});
		this.#report(evaluated, outcomes);
		return outcomes;
	}

	/** Stores a failed message. One that fails again keeps its place in the order. */
	async #keep(t: Writer, { cursor, body, ...head }: BrokerMessage, error: string): Promise<void> {
		const { unit, host } = this.#parts;
		const known = await t.run`
			update feed_rejected set head = ${JSON.stringify(head)}, body = ${body}, error = ${error}
			where place = ${cursor}`;
		if (known.changes > 0) return;
		const { changes } = await t.run`
			insert into feed_rejected (place, entry, head, body, error, at_ms)
			select ${cursor}, coalesce(max(entry), 0) + 1, ${JSON.stringify(head)}, ${body}, ${error},
				cast(${host.clock.wallMs()} as bigint)
			from feed_rejected having count(*) < ${connectorLimits.failedMessages}`;
		if (changes > 0) return;
		const message = `The inbound connector '${unit.database.name}' would keep more than ${connectorLimits.failedMessages} failed messages, and waits. Retry or discard them with \`flotilla work\`.`;
		throw new FlotillaError('FLOTILLA_OVERLOADED', message);
	}

	#report(evaluated: readonly Evaluated[], outcomes: readonly Outcome[]): void {
		const { unit, telemetry, inbound } = this.#parts;
		const service = unit.database.name;
		for (const [outcome, { length }] of Map.groupBy(outcomes, (one) => one)) {
			const help = 'Messages that an inbound connector has read from its broker.';
			telemetry.metrics.counter('flotilla.connector.messages', help, { service, outcome }).value +=
				length;
		}
		for (const { message, verdict } of outcomes.length === 0 ? [] : evaluated) {
			if (verdict.kind !== 'failed') continue;
			// The error stays out of the log: it may quote personal data.
			reportFailure(telemetry, service, {
				kind: 'connector',
				id: message.cursor,
				name: inbound.topic,
				state: 'failed',
				attempts: 1,
			});
		}
	}

	async #rows(query: Sql): Promise<readonly SqlRow[]> {
		const { rows } = await this.database.snapshot((session) => session.query(query));
		return rows;
	}
}

/** Runs `enter` for batches that fit into a transaction. A message that does not fit even alone has failed. */
function inTransactions(
	evaluated: readonly Evaluated[],
	enter: (batch: readonly Evaluated[]) => Promise<boolean>,
): Promise<boolean> {
	const fail = (message: KeptMessage, error: string): Promise<boolean> =>
		enter([{ message, verdict: { kind: 'failed', error } }]);
	return inByteBatches(evaluated, {
		bytesOf: ({ message }) => message.body.length,
		run: enter,
		tooLarge: ({ message }, error) =>
			fail(message, error.message).catch((again: unknown) => {
				if (!isTooLarge(again)) throw again;
				const omitted = `The message has ${message.body.length} bytes, and was not kept, so it can only be discarded. ${again.message}`;
				return fail({ ...message, headers: {}, body: new Uint8Array(), omitted }, omitted);
			}),
	});
}

async function forget(t: Writer, cursor: string): Promise<boolean> {
	const { changes } = await t.run`delete from feed_rejected where place = ${cursor}`;
	return changes > 0;
}

function messageOf({ place, head, body }: SqlRow): KeptMessage {
	return { ...JSON.parse(String(head)), cursor: place, body };
}
