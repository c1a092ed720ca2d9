import { adminClient, type TransactionDecision, TransactionsAdmin } from 'flotilla/admin';
import { duration } from '../terminal/quantity.ts';
import { table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { type ListArguments, printList, printPage } from './print-page.ts';

const transactionsOf = (options: TargetArguments) =>
	adminClient(TransactionsAdmin, connectTo(options));

export async function list(options: ListArguments): Promise<void> {
	const client = transactionsOf(options);
	await printList(
		(page) => client.list({}, page),
		options,
		(all) => {
			if (all.length === 0) return 'No transaction is in doubt here.';
			const rows = all.map((one) => [one.id, one.service, one.coordinator, duration(one.ageMs)]);
			return table([['ID', 'PREPARED BY', 'COORDINATOR', 'AGE'], ...rows]);
		},
	);
}

export async function decide(
	id: string,
	outcome: 'commit' | 'abort',
	options: TargetArguments,
): Promise<void> {
	const page = await transactionsOf(options).decide({ id, outcome });
	if (page.items.length === 0 && page.isComplete) {
		throw new UsageError(
			`No transaction '${id}' is in doubt here. See \`flotilla transactions list\`.`,
		);
	}
	printPage(page, options, (decided) => decided.map(decisionText).join('\n'));
}

function decisionText({
	id,
	service,
	coordinator,
	outcome,
	isForced,
}: TransactionDecision & { readonly service: string }): string {
	if (outcome === 'undecided')
		return `${id} is still in progress at ${coordinator}; ${service} keeps waiting.`;
	const done = outcome === 'commit' ? 'committed' : 'aborted';
	if (!isForced) return `${service} has ${done} ${id}, as ${coordinator} has decided.`;
	return `${service} has ${done} ${id}. No instance of ${coordinator} responded, so compare the data of all its participants.`;
}
