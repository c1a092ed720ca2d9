import { adminClient, ConnectorsAdmin } from 'flotilla/admin';
import { printRows } from '../terminal/print-rows.ts';
import { firstLine, table } from '../terminal/table.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { found, type ListArguments, printList } from './print-page.ts';

type Decide = (connector: string, cursor: string, options: TargetArguments) => Promise<void>;

const connectorsOf = (options: TargetArguments) => adminClient(ConnectorsAdmin, connectTo(options));

export async function rejected(options: ListArguments): Promise<void> {
	const client = connectorsOf(options);
	await printList(
		(page) => client.rejected({}, page),
		options,
		(messages) => {
			if (messages.length === 0) return 'No inbound connector keeps a rejected message.';
			const rows = messages.map(({ service, cursor, error }) => [
				service,
				cursor,
				firstLine(error),
			]);
			return table([['CONNECTOR', 'CURSOR', 'ERROR'], ...rows]);
		},
	);
}

export const retry: Decide = deciding('retry');
export const drop: Decide = deciding('drop');

function deciding(action: 'retry' | 'drop'): Decide {
	return async (connector, cursor, options) => {
		const missing = `${connector} has no such message here. See \`flotilla connectors rejected\`.`;
		const decided = found(
			await connectorsOf(options)[action]({ cursor }, { service: connector }),
			missing,
		);
		printRows(decided, options.json, () =>
			table([['CURSOR', 'OUTCOME'], ...decided.map((one) => [one.cursor, one.outcome])]),
		);
	};
}
