import { backgroundContext } from '../../context/background.ts';
import { TraceContext } from '../../context/trace-context.ts';
import type { Writer } from '../../database/session.ts';
import { list, type Sql, sql } from '../../database/sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerMessage } from '../../host/broker.ts';
import type { SqlRow } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { reportFailure } from '../../work/failed-work.ts';
import { workLimits } from '../../work/limits.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import type { Emission } from '../events/emission.ts';
import type { RejectedMessage } from './admin-contract.ts';
import type { Inbound } from './definition.ts';
import { judge, type Verdict } from './judge.ts';
import { connectorLimits } from './limits.ts';

export interface InboxParts {
	readonly inbound: Inbound;
	readonly unit: UnitOfWork;
	readonly host: Host;
	readonly telemetry: Telemetry;
}

type Outcome = 'emitted' | 'duplicate' | 'skipped' | 'rejected';

interface Judged {
	readonly message: BrokerMessage;
	readonly verdict: Verdict;
}

/** The database of an inbound connector. One transaction moves the cursor, records the ids and emits the events. */
export class Inbox {
	readonly #parts: InboxParts;

	constructor(parts: InboxParts) {
		this.#parts = parts;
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
		const judged = this.#judge(messages);
		for (const [index, { verdict }] of judged.entries()) {
			if (verdict.kind !== 'rejected' || !verdict.isNewer) continue;
			if (index > 0) await this.#advance(after, judged.slice(0, index));
			throw new FlotillaError('FLOTILLA_EVENT_UNREADABLE', verdict.error);
		}
		return this.#advance(after, judged);
	}

	/** Moves the cursor past a message without decoding it, and keeps the message for an operator. */
	reject(after: string | undefined, message: BrokerMessage, error: string): Promise<boolean> {
		return this.#advance(after, [{ message, verdict: { kind: 'rejected', error } }]);
	}

	async #advance(after: string | undefined, judged: readonly Judged[]): Promise<boolean> {
		const { inbound, host, unit } = this.#parts;
		const { cursor } = (judged.at(-1) as Judged).message;
		const outcomes = await this.#enter(judged, async (t) => {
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

	/** Lists the rejected messages, the oldest first, each with the start of its body. */
	async rejected(): Promise<readonly (RejectedMessage & { readonly entry: number })[]> {
		const rows = await this.#rows(sql`
			select entry, place, head, substr(body, 1, 1024) as body, error, at_ms from feed_rejected order by entry`);
		return rows.map((row) => {
			const { body, ...head } = messageOf(row);
			const text = new TextDecoder().decode(body);
			return {
				...head,
				text,
				error: String(row.error),
				atMs: Number(row.at_ms),
				entry: Number(row.entry),
			};
		});
	}

	/** Judges rejected messages again, by today's contract. @param cursors At least one, the oldest first. */
	async retry(cursors: readonly string[]): Promise<readonly Outcome[]> {
		const rows = await this.#rows(sql`
			select place, head, body from feed_rejected where place in (${list(cursors)}) order by entry`);
		// A concurrent request has already handled one of them.
		if (rows.length < cursors.length) return [];
		return this.#enter(this.#judge(rows.map(messageOf)), (t) => forget(t, cursors));
	}

	async drop(cursors: readonly string[]): Promise<readonly 'dropped'[]> {
		await this.#enter([], (t) => forget(t, cursors));
		return cursors.map(() => 'dropped');
	}

	#judge(messages: readonly BrokerMessage[]): readonly Judged[] {
		const { inbound, unit } = this.#parts;
		return messages.map((message) => ({ message, verdict: judge(inbound, message, unit.limits) }));
	}

	/** Enters messages in one transaction, if `claim` agrees in it. */
	async #enter(
		judged: readonly Judged[],
		claim: (t: Writer) => Promise<boolean>,
	): Promise<readonly Outcome[]> {
		const { unit, host } = this.#parts;
		const root = TraceContext.root(host.random);
		const context = { ...backgroundContext(root) };
		const enterOne = async (t: Writer, { message, verdict }: Judged): Promise<Outcome> => {
			if (verdict.kind === 'rejected') await this.#reject(t, message, verdict.error);
			if (verdict.kind !== 'accepted') return verdict.kind;
			const { changes } = await t.run`
				insert into feed_seen (digest, at_ms)
				values (${host.crypto.digest(verdict.identity)}, ${host.clock.wallMs()})
				on conflict (digest) do nothing`;
			if (changes === 0) return 'duplicate';
			// The events share a transaction, but each continues the trace of its own sender.
			context.trace = TraceContext.parse(verdict.traceparent, undefined) ?? root;
			(t as Writer & Pick<Emission, 'emit'>).emit[verdict.name]?.(verdict.data);
			return 'emitted';
		};
		let outcomes: Outcome[] = [];
		await unit.transaction(context, undefined, async (t) => {
			outcomes = [];
			if (!(await claim(t))) return;
			for (const one of judged) outcomes.push(await enterOne(t, one));
		});
		this.#report(judged, outcomes);
		return outcomes;
	}

	async #reject(t: Writer, { cursor, body, ...head }: BrokerMessage, error: string): Promise<void> {
		const { unit, host } = this.#parts;
		await forget(t, [cursor]);
		const { changes } = await t.run`
			insert into feed_rejected (place, entry, head, body, error, at_ms)
			select ${cursor}, coalesce(max(entry), 0) + 1, ${JSON.stringify(head)}, ${body}, ${error},
				cast(${host.clock.wallMs()} as bigint)
			from feed_rejected having count(*) < ${connectorLimits.failedMessages}`;
		if (changes > 0) return;
		const message = `The inbound connector '${unit.database.name}' would keep more than ${connectorLimits.failedMessages} rejected messages, and waits. Retry or drop them with \`flotilla connectors\`.`;
		throw new FlotillaError('FLOTILLA_OVERLOADED', message);
	}

	#report(judged: readonly Judged[], outcomes: readonly Outcome[]): void {
		const { unit, telemetry, inbound } = this.#parts;
		const service = unit.database.name;
		for (const [outcome, { length }] of Map.groupBy(outcomes, (one) => one)) {
			const help = 'Messages that an inbound connector has read from its broker.';
			telemetry.metrics.counter('flotilla.connector.messages', help, { service, outcome }).value +=
				length;
		}
		for (const { message, verdict } of outcomes.length === 0 ? [] : judged) {
			if (verdict.kind !== 'rejected') continue;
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
		const { rows } = await this.#parts.unit.database.snapshot((session) => session.query(query));
		return rows;
	}
}

async function forget(t: Writer, cursors: readonly string[]): Promise<boolean> {
	const { changes } = await t.run`delete from feed_rejected where place in (${list(cursors)})`;
	return changes > 0;
}

function messageOf({ place, head, body }: SqlRow): BrokerMessage {
	// SQLite has null for a part of an empty body.
	return { ...JSON.parse(String(head)), cursor: place, body: body ?? new Uint8Array() };
}
