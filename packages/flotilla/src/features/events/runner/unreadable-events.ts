import { lastingAddress } from '../../../context/identity.ts';
import type { Contract } from '../../../contract/contract.ts';
import type { SqlSession } from '../../../host/database.ts';
import { eventName } from '../model/event.ts';
import { readData } from '../model/stored-data.ts';
import { listReaders, subscribedInAdvance } from '../store/readers.ts';
import { firstWaiting } from '../store/unread-events.ts';

/**
 * Finds an event that waits for a reader and that the contract of its emitter cannot read: it was removed
 * from the contract, or its data has another form.
 *
 * @returns The reason, which names the event and its reader; `undefined` when all can be read.
 */
export async function findUnreadable(
	session: SqlSession,
	{ name, version, events }: Contract,
): Promise<string | undefined> {
	const readers = await listReaders(session);
	for (const one of readers) {
		const { reader, events: wanted = [], position } = one;
		if (wanted.length === 0) continue;
		const waiting = await firstWaiting(session, { reader, events: wanted, after: position });
		if (waiting.length === 0) continue;
		const inAdvance = await subscribedInAdvance(session, one);
		for (const event of waiting) {
			// Such an event must not prevent a rollback of its emitter.
			const address = lastingAddress(event.event);
			if (inAdvance.includes(address) || !wanted.includes(address)) continue;
			const type = events.get(eventName(address));
			if (type === undefined) {
				return `The event ${event.event} ${event.id} waits for ${reader}, but ${name}@${version} no longer has it.`;
			}
			try {
				await readData(type, event);
			} catch (error) {
				return `${(error as Error).message} It waits for ${reader}.`;
			}
		}
	}
	return undefined;
}
