import { stackOf } from '../../../call/failure.ts';
import { storedId, tenantMark } from '../../../context/tenant-ids.ts';
import type { EventType } from '../../../contract/compile-events.ts';
import { singleStatement } from '../../../database/session/single-statement.ts';
import { sql } from '../../../database/statements/sql.ts';
import { stringOf } from '../../../errors/error-text.ts';
import type { Cryptography } from '../../../host/cryptography.ts';
import type { Database } from '../../../host/database.ts';
import type { AnySubscriber } from '../../../service/service.ts';
import type { StoredEvent } from '../store/log.ts';
import { type LogWriter, logOf } from './log-writer.ts';
import { revealPersonal, splitPersonal } from '../store/personal-fields.ts';
import type { Subscriber } from './reader-queue.ts';

/** Decrypts personal fields again for each attempt, so that a waiting event loses them with an erasure. */
export function revealingTo(
	subscriber: Subscriber,
	database: Database,
	crypto: Cryptography,
): Subscriber {
	const reveal = async (event: StoredEvent): Promise<void> => {
		const [shown] = await singleStatement(database, 'snapshot', (session) =>
			revealPersonal(session, crypto, [event]),
		);
		await subscriber.deliver(shown as StoredEvent);
	};
	return {
		...subscriber,
		deliver: (event, isFirst) =>
			event.personal === undefined ? subscriber.deliver(event, isFirst) : reveal(event),
	};
}

/**
 * Keeps personal fields from a handler once its service has seen their erasure. Events keep their order only for each
 * key, so an erasure can overtake an event that was decrypted before it.
 */
export function respectingErasure(type: EventType, handler: AnySubscriber): AnySubscriber {
	if (type.personal === undefined && !type.erases) return handler;
	return async (data: Readonly<Record<string, unknown>>, delivery: { readonly t: object }) => {
		const log = logOf(delivery.t) as LogWriter;
		const { session, context } = log.access;
		const tenant = context.principal?.tenant;
		if (type.erases) {
			log.hasErased = true;
			const id = String(data[type.key]);
			const erased = type.allTenants ? inAllTenants(id) : storedId(tenant, id);
			await session.query(sql`
				insert into flotilla_erased (emitter, person) values (${type.service}, ${erased})
				on conflict do nothing`);
		}
		if (type.personal === undefined) return handler(data as never, delivery as never);
		const { person, personal, rest } = splitPersonal(data, type.personal);
		const { rows } = await session.query(sql`
			select 1 as found from flotilla_erased
			where emitter = ${type.service} and person in (${storedId(tenant, person)}, ${inAllTenants(person)})`);
		try {
			const shown = rows.length === 0 ? data : rest;
			return await handler(shown as never, delivery as never);
		} catch (error) {
			throw redacted(error, personal);
		}
	};
}

/** No tenant is stored as `%`. */
function inAllTenants(person: string): string {
	return `${person}${tenantMark}%`;
}

/** Removes the texts of personal fields from an error, which goes to logs and to the row of a parked key. */
export function redacted(error: unknown, personal: unknown): unknown {
	const [message, stack] = [stringOf(error), stackOf(error)];
	const quoted = textsIn(personal)
		.filter((text) => message.includes(text) || stack.includes(text))
		.sort((left, right) => right.length - left.length);
	if (quoted.length === 0) return error;
	const clean = (whole: string): string =>
		quoted.reduce((left, text) => left.replaceAll(text, '[personal]'), whole);
	return Object.assign(new Error(clean(message)), { stack: clean(stack) });
}

/** The texts and numbers in a value, also as JSON quotes them. Shorter ones than 3 characters occur in any message. */
function textsIn(value: unknown): string[] {
	if (typeof value === 'object') return Object.values(value ?? {}).flatMap(textsIn);
	const text = typeof value === 'string' || typeof value === 'number' ? String(value) : '';
	return text.length < 3 ? [] : [text, JSON.stringify(text).slice(1, -1)];
}
