import { base64url } from '../../../context/base64url.ts';
import type { Context } from '../../../context/context.ts';
import { givenId } from '../../../context/tenant-ids.ts';
import type { TenantIds } from '../../../database/migrations/tenant-ids.ts';
import type { Rewind } from '../../../database/session/savepoints.ts';
import type { Cryptography } from '../../../host/cryptography.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { EmittedEvent, LogEvent, StoredEvent } from '../model/event.ts';
import { encryptText, erasedSecret, splitPersonal } from '../model/personal-fields.ts';
import { type Appended, appendEvents, positioned } from '../store/append.ts';
import { erasePerson, type Mentions } from '../store/mentions.ts';
import { reachOf } from '../store/persons.ts';
import { ensureSecret } from '../store/secrets.ts';
import type { Emission } from './emission.ts';

/** The hidden member of every handle `t`: a `LogWriter` in a transaction, a `LogHandle` on a snapshot. */
export const logMember: unique symbol = Symbol.for('flotilla.log');

export interface LogAccess {
	readonly session: SqlSession;
	readonly context: Context;
	readonly crypto: Cryptography;
	readonly mentions: Mentions;
	readonly persons: TenantIds;
}

export interface LogHandle {
	readonly access: LogAccess;
}

/** The log behind a handle `t`. */
export function logOf(t: object): LogHandle | LogWriter {
	return (t as { readonly [logMember]: LogHandle | LogWriter })[logMember];
}

/** Appends the events of one run of a transaction: those of `t.emit` and those of aggregates, in one order. */
export class LogWriter implements LogHandle {
	readonly access: LogAccess;
	readonly emission: Emission;
	readonly events: LogEvent[] = [];
	/** Whether the transaction deletes personal data, which must then leave the files too. */
	hasErased = false;
	/** Bytes of the snapshots of aggregates in the transaction, if its size has a limit. */
	snapshotBytes = 0;
	readonly #appended: Appended[] = [];
	readonly #isShared: boolean;
	#lastTurn: Promise<unknown> | undefined;

	constructor(access: LogAccess, emission: Emission, isShared: boolean) {
		this.access = access;
		this.emission = emission;
		this.#isShared = isShared;
	}

	/** See `positioned`. */
	get stored(): readonly StoredEvent[] {
		return positioned(this.#appended);
	}

	/** Whether a failure of the transaction may leave a gap in the log. */
	get mayLeaveGap(): boolean {
		return this.#appended.some(({ isSent }) => isSent);
	}

	/** Runs `work` after all earlier work, and after the events that were emitted so far. `Promise.all` is then safe. */
	async inTurn<T>(work: () => Promise<T>): Promise<T> {
		this.emission.nesting.noteWork();
		const [before, emitted] = [this.#lastTurn, this.emission.take()];
		const { promise, resolve } = Promise.withResolvers<void>();
		this.#lastTurn = promise;
		try {
			await before;
			if (emitted.length > 0) await this.#appendEmitted(emitted);
			return await work();
		} finally {
			resolve();
		}
	}

	/** See `SavepointParticipant`. */
	savepoint(): Promise<Rewind> {
		return this.inTurn(async () => {
			const forget = this.emission.mark();
			const [events, appended] = [this.events.length, this.#appended.length];
			return async () => {
				await this.#lastTurn;
				forget();
				this.events.length = events;
				this.#appended.length = appended;
			};
		});
	}

	/** Appends the remaining events, and rejects further ones. */
	close(): Promise<void> | undefined {
		return this.#lastTurn?.then(() => this.#closeNow()) ?? this.#closeNow();
	}

	#closeNow(): Promise<void> | undefined {
		this.emission.close();
		const emitted = this.emission.take();
		return emitted.length > 0 ? this.#appendEmitted(emitted) : undefined;
	}

	/** Encrypts the personal fields of an event. Drops those of an erased person: late work must not bring them back. */
	async conceal({ type, event, tenant }: EmittedEvent): Promise<LogEvent> {
		if (type.personal === undefined) return event;
		const { session, context, crypto, mentions, persons } = this.access;
		const { person: given, personal, rest } = splitPersonal(JSON.parse(event.data), type.personal);
		if (Object.keys(personal).length === 0) return event;
		const { id: person } = await persons.resolve(session, { tenant, isStated: true }, given);
		mentions.add(context, person);
		const secret = await ensureSecret(session, person, base64url(crypto.randomBytes(32)));
		const data = JSON.stringify(rest);
		if (secret === erasedSecret) return { ...event, data };
		return {
			...event,
			data,
			person,
			personal: encryptText(crypto, secret, JSON.stringify(personal)),
		};
	}

	/**
	 * Erases the person of an event with `erases`. A schema may have changed the id that it stores, such as to lower case.
	 *
	 * @param imported The data of an imported event, in the current version of its type.
	 */
	async erase({ type, event, tenant }: EmittedEvent, imported?: unknown): Promise<void> {
		this.hasErased = true;
		const fields = (imported ?? JSON.parse(event.data)) as Record<string, string>;
		const key = givenId(event.orderingKey);
		const stored = type.key === undefined ? key : (fields[type.key] as string);
		const owner = { tenant, isStated: imported !== undefined };
		for (const person of new Set([key, stored])) {
			for (const id of await reachOf(this.access, { ...type, person, owner }))
				await erasePerson(this.access.session, id);
		}
	}

	/** Appends concealed events. */
	async append(events: readonly LogEvent[]): Promise<void> {
		this.events.push(...events);
		this.#appended.push(...(await appendEvents(this.access.session, events, this.#isShared)));
	}

	async #appendEmitted(emitted: readonly EmittedEvent[]): Promise<void> {
		const events: LogEvent[] = [];
		for (const one of emitted) {
			events.push(one.type.personal === undefined ? one.event : await this.conceal(one));
			if (one.type.erases) await this.erase(one);
		}
		await this.append(events);
	}
}
