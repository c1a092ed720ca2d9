import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { OperationsHandler } from '../../service/feature.ts';
import { coordinatorOf } from './messages.ts';
import type { Participant } from './participant.ts';
import type { Outcome } from './protocol.ts';

/**
 * The requests of operators about prepared transactions, as `flotilla transactions` sends them.
 *
 * @param participants By name of the service.
 */
export function transactionOperations(
	participants: () => ReadonlyMap<string, Participant>,
): Readonly<Record<string, OperationsHandler>> {
	const list = async (): Promise<readonly Row[]> => {
		const rows: Row[] = [];
		for (const [service, participant] of participants()) {
			for (const { id, ageMs } of await participant.list()) {
				rows.push({ id, service, coordinator: coordinatorOf(id), ageMs });
			}
		}
		return rows;
	};
	return {
		'GET /transactions': list,
		'POST /transactions/decide': async ({ query }) => {
			const outcome = query.get('outcome');
			if (outcome !== 'commit' && outcome !== 'abort') {
				const message = `The outcome of a transaction is 'commit' or 'abort', unlike '${outcome}'.`;
				throw new FlotillaError('FLOTILLA_INPUT_INVALID', message);
			}
			const found = (await list()).filter(({ id }) => id === query.get('id'));
			return Promise.all(
				found.map(async (row) => {
					const participant = participants().get(row.service) as Participant;
					return { ...row, ...(await decide(participant, row.id, outcome)) };
				}),
			);
		},
	};
}

interface Row {
	readonly id: string;
	/** The service that waits. */
	readonly service: string;
	readonly coordinator: string;
	readonly ageMs: number;
}

/** Ends a transaction as its coordinator says. Only if no instance of that answers, the operator decides. */
async function decide(
	participant: Participant,
	id: string,
	wanted: Outcome,
): Promise<{ readonly outcome: Outcome | 'undecided'; readonly isForced: boolean }> {
	const answer = await participant.ask(id).catch((error: unknown) => {
		if (isFlotillaError(error)) return undefined;
		throw error;
	});
	const outcome = answer ?? wanted;
	if (outcome !== 'undecided') await participant.end(id, outcome);
	return { outcome, isForced: answer === undefined };
}
