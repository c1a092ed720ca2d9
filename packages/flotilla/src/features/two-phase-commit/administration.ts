import { type Administration, administerServices } from '../../admin/administer.ts';
import { isFlotillaError } from '../../errors/flotilla-error.ts';
import { type TransactionInDoubt, TransactionsAdmin } from './admin-contract.ts';
import { coordinatorOf } from './messages.ts';
import type { Participant } from './participant.ts';
import type { Outcome } from './protocol.ts';

/** Implements `TransactionsAdmin`. @param participants By name of the service. */
export function administerTransactions(
	participants: ReadonlyMap<string, Participant>,
): Administration {
	return administerServices(TransactionsAdmin, participants, (participant) => ({
		queries: { list: async (_, page) => page.slice(await inDoubt(participant), ({ id }) => [id]) },
		commands: {
			decide: async ({ id, outcome }) => {
				const found = (await inDoubt(participant)).find((one) => one.id === id);
				return found && { ...found, ...(await decide(participant, id, outcome)) };
			},
		},
	}));
}

async function inDoubt(participant: Participant): Promise<readonly TransactionInDoubt[]> {
	const prepared = await participant.list();
	return prepared.map(({ id, ageMs }) => ({ id, coordinator: coordinatorOf(id), ageMs }));
}

/** Ends a transaction as its coordinator says. The operator decides only if no coordinator instance responds. */
async function decide(
	participant: Participant,
	id: string,
	wanted: Outcome,
): Promise<{ readonly outcome: Outcome | 'undecided'; readonly isForced: boolean }> {
	const reply = await participant.ask(id).catch((error: unknown) => {
		if (isFlotillaError(error)) return undefined;
		throw error;
	});
	const outcome = reply ?? wanted;
	if (outcome !== 'undecided') await participant.end(id, outcome);
	return { outcome, isForced: reply === undefined };
}
