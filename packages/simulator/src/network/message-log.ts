import type { Latest } from '../kernel/collections.ts';

/** A delivered message, for a sequence diagram. */
export interface MessageRecord {
	/** The number of the connection, the same in both directions. */
	readonly connection: number;
	readonly from: string;
	readonly to: string;
	readonly sentAtMs: number;
	readonly deliveredAtMs: number;
	readonly text: string;
}

/** The last delivered messages. */
export type MessageLog = Latest<MessageRecord>;
