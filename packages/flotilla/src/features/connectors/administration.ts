import { type Administration, administerServices } from '../../admin/administer.ts';
import { ConnectorsAdmin, type MessageOutcome } from './admin-contract.ts';
import type { Inbox } from './inbox.ts';
import { connectorLimits } from './limits.ts';

/** Implements `ConnectorsAdmin`. @param connectors By name. */
export function administerConnectors(
	connectors: ReadonlyMap<string, { readonly inbox: Inbox }>,
): Administration {
	return administerServices(ConnectorsAdmin, connectors, ({ inbox }) => ({
		queries: {
			rejected: async (_, page) => page.slice(await inbox.rejected(), ({ entry }) => [entry]),
		},
		commands: {
			retry: ({ cursor }) => decide(inbox, 'retry', cursor),
			drop: ({ cursor }) => decide(inbox, 'drop', cursor),
		},
	}));
}

/** Retries or drops the rejected message with a cursor, or `all`. */
async function decide(
	inbox: Inbox,
	action: 'retry' | 'drop',
	selected: string,
): Promise<readonly MessageOutcome[]> {
	const decided: MessageOutcome[] = [];
	const kept = (await inbox.rejected()).map(({ cursor }) => cursor);
	const wanted = kept.filter((cursor) => selected === 'all' || selected === cursor);
	while (wanted.length > 0) {
		const cursors = wanted.splice(0, connectorLimits.batchSize);
		const outcomes = await inbox[action](cursors);
		decided.push(...outcomes.map((outcome, at) => ({ cursor: cursors[at] as string, outcome })));
	}
	return decided;
}
