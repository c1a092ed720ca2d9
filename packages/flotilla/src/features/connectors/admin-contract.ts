import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from '../../admin/contract.ts';
import { NoInput, objectOf } from '../../admin/schemas.ts';

/** A message from a broker that an inbound connector has rejected. */
export interface RejectedMessage {
	/** Its position in the broker, which identifies it. */
	readonly cursor: string;
	readonly topic: string;
	readonly headers: Readonly<Record<string, string>>;
	/** The first 1,024 bytes of its body. */
	readonly text: string;
	readonly error: string;
	readonly atMs: number;
}

/** The result of retrying or dropping a rejected message. */
export interface MessageOutcome {
	readonly cursor: string;
	readonly outcome: 'emitted' | 'duplicate' | 'skipped' | 'rejected' | 'dropped';
}

const decision = {
	requiresService: true,
	input: z.object({ cursor: z.string().describe('The cursor of a message, or `all`.') }),
	output: objectOf<MessageOutcome>({
		cursor: z.string(),
		outcome: z.enum(['emitted', 'duplicate', 'skipped', 'rejected', 'dropped']),
	}),
};

/** The admin operations for inbound connectors. The `service` of a call or an item is the name of the connector. */
export const ConnectorsAdmin: AdminContract<{
	scope: 'service';
	queries: { rejected: AdminOperation<NoInput, RejectedMessage> };
	commands: {
		retry: AdminOperation<{ cursor: string }, MessageOutcome>;
		drop: AdminOperation<{ cursor: string }, MessageOutcome>;
	};
}> = adminContract('connectors', {
	scope: 'service',
	queries: {
		rejected: {
			description: 'List the messages that inbound connectors have rejected.',
			input: NoInput,
			output: objectOf<RejectedMessage>({
				cursor: z.string(),
				topic: z.string(),
				headers: z.record(z.string(), z.string()),
				text: z.string(),
				error: z.string(),
				atMs: z.number(),
			}),
		},
	},
	commands: {
		retry: {
			description: 'Validate rejected messages again, and emit the valid ones.',
			...decision,
		},
		drop: { description: 'Delete rejected messages.', ...decision },
	},
});
