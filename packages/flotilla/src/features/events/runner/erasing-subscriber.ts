import type { EventType } from '../../../contract/compile-events.ts';
import { singleStatement } from '../../../database/session/single-statement.ts';
import type { Cryptography } from '../../../host/cryptography.ts';
import type { Database } from '../../../host/database.ts';
import type { AnySubscriber } from '../../../service/service.ts';
import type { StoredEvent } from '../model/event.ts';
import { redacted, splitPersonal } from '../model/personal-fields.ts';
import { hasErasure, recordErasure } from '../store/erasures.ts';
import { revealPersonal } from '../store/secrets.ts';
import { type LogWriter, logOf } from './log-writer.ts';
import type { Subscriber } from './reader-parts.ts';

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
			const erased = { emitter: type.service, tenant, person: String(data[type.key]) };
			await recordErasure(session, erased, type.allTenants === true);
		}
		if (type.personal === undefined) return handler(data as never, delivery as never);
		const { person, personal, rest } = splitPersonal(data, type.personal);
		const isErased = await hasErasure(session, { emitter: type.service, tenant, person });
		try {
			const shown = isErased ? rest : data;
			return await handler(shown as never, delivery as never);
		} catch (error) {
			throw redacted(error, personal);
		}
	};
}
