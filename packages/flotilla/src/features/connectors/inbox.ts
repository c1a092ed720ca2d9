import { backgroundContext } from '../../context/background.ts';
import { TraceContext } from '../../context/trace-context.ts';
import type { Writer } from '../../database/session.ts';
import { list, type Sql, sql } from '../../database/sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerMessage } from '../../host/broker.ts';
import type { Database, SqlRow } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { reportFailure } from '../../work/failed-work.ts';
import { workLimits } from '../../work/limits.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import type { Emission } from '../events/emission.ts';
import type { Inbound } from './definition.ts';
import { evaluate, type Verdict } from './evaluate.ts';
import { connectorLimits } from './limits.ts';

export interface InboxParts {
	readonly inbound: Inbound;
	readonly unit: UnitOfWork;
	readonly host: Host;
	readonly telemetry: Telemetry;
}

type Outcome = 'emitted' | 'duplicate' | 'skipped' | 'failed';

interface Evaluated {
	readonly message: BrokerMessage;
	readonly verdict: Verdict;
}

/** The database of an inbound connector. One transaction moves the cursor, records the ids and emits the events. */
export class Inbox {
	readonly #parts: InboxParts;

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
	 * @returns Whether it did. Otherwise another instance has moved the cursor, and nothing has changed.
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

	async #advance(after: string | undefined, evaluated: readonly Evaluated[]): Promise<boolean> {
		const { inbound, host, unit } = this.#parts;
		const { cursor } = (evaluated.at(-1) as Evaluated).message;
		const outcomes = await this.#enter(evaluated, async (t) => {
			const { changes } = await t.run`
				insert into feed_cursors (topic, place) values (${inbound.topic}, ${cursor})
				on conflict (topic) do update set place = ${cursor} where feed_cursors.place = ${after ?? ''}`;
			if (changes === 0) return false;
			await t.run`
				delete from feed_seen where digest in (
					select digest from feed_seen where at_ms < ${host.clock.wallMs() - unit.limits.idempotencyRetentionMs}
					limit ${workLimits.sweepBatchSize})`;
			return true;
		});
		return outcomes.length > 0;
	}

	/**
	 * Decodes failed messages again, by today's contract, and emits the valid ones, oldest first.
	 *
	 * @param cursors At least one.
	 * @returns Those that have failed again.
	 */
	async retry(
		cursors: readonly string[],
	): Promise<readonly { readonly cursor: string; readonly error: string }[]> {
		const rows = await this.#rows(sql`
			select place, head, body from feed_rejected where place in (${list(cursors)}) order by entry`);
		if (rows.length === 0) return [];
		const evaluated = this.#evaluate(rows.map(messageOf));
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
		// A concurrent request has removed one of them.
		if (outcomes.length === 0) return this.retry(cursors);
		return evaluated.flatMap(({ message: { cursor }, verdict }) =>
			verdict.kind === 'failed' ? { cursor, error: verdict.error } : [],
		);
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

	#evaluate(messages: readonly BrokerMessage[]): readonly Evaluated[] {
		const { inbound, unit } = this.#parts;
		return messages.map((message) => ({
			message,
			verdict: evaluate(inbound, message, unit.limits),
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

async function forget(t: Writer, cursor: string): Promise<boolean> {
	const { changes } = await t.run`delete from feed_rejected where place = ${cursor}`;
	return changes > 0;
}

function messageOf({ place, head, body }: SqlRow): BrokerMessage {
	return { ...JSON.parse(String(head)), cursor: place, body };
}
