import { type AskedProcesses, askProcesses } from '../project/operations-port.ts';
import { printRows } from '../terminal/print-rows.ts';
import { firstLine, table } from '../terminal/table.ts';

type Row<Field extends string> = Readonly<Record<'service' | 'cursor' | Field, string>>;
type Decide = (feed: string, cursor: string, asked: AskedProcesses) => Promise<void>;

export async function rejected(asked: AskedProcesses): Promise<void> {
	const messages = await askProcesses<Row<'error'>>(asked, 'GET /feeds/rejected');
	printRows(messages, asked.json, () => {
		if (messages.length === 0) return 'No feed keeps a rejected message.';
		const rows = messages.map(({ service, cursor, error }) => [service, cursor, firstLine(error)]);
		return table([['FEED', 'CURSOR', 'ERROR'], ...rows]);
	});
}

export const retry: Decide = deciding('POST /feeds/retry');
export const drop: Decide = deciding('POST /feeds/drop');

function deciding(route: string): Decide {
	return async (feed, cursor, asked) => {
		const missing = `${feed} has no such message here. See \`flotilla feeds rejected\`.`;
		const decided = await askProcesses<Row<'outcome'>>(asked, route, { feed, cursor }, missing);
		printRows(decided, asked.json, () =>
			table([['CURSOR', 'OUTCOME'], ...decided.map((one) => [one.cursor, one.outcome])]),
		);
	};
}
