import { type AskedProcesses, askProcesses } from '../project/operations-port.ts';
import { printRows } from '../terminal/print-rows.ts';
import { firstLine, table } from '../terminal/table.ts';

type Row<Field extends string> = Readonly<Record<'service' | 'cursor' | Field, string>>;
type Decide = (connector: string, cursor: string, asked: AskedProcesses) => Promise<void>;

export async function rejected(asked: AskedProcesses): Promise<void> {
	const messages = await askProcesses<Row<'error'>>(asked, 'GET /connectors/rejected');
	printRows(messages, asked.json, () => {
		if (messages.length === 0) return 'No inbound connector keeps a rejected message.';
		const rows = messages.map(({ service, cursor, error }) => [service, cursor, firstLine(error)]);
		return table([['CONNECTOR', 'CURSOR', 'ERROR'], ...rows]);
	});
}

export const retry: Decide = deciding('POST /connectors/retry');
export const drop: Decide = deciding('POST /connectors/drop');

function deciding(route: string): Decide {
	return async (connector, cursor, asked) => {
		const missing = `${connector} has no such message here. See \`flotilla connectors rejected\`.`;
		const decided = await askProcesses<Row<'outcome'>>(
			asked,
			route,
			{ connector, cursor },
			missing,
		);
		printRows(decided, asked.json, () =>
			table([['CURSOR', 'OUTCOME'], ...decided.map((one) => [one.cursor, one.outcome])]),
		);
	};
}
