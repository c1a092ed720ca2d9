import type { Isolation } from '../../../host/database.ts';
import type { RunOutcome } from '../../session/session-run.ts';
import type { Connections } from '../connection-pool.ts';
import type { TransactionStart } from '../server-connection.ts';
import { GroupConnection } from './group-connection.ts';
import { groupLimits } from './group-policy.ts';
import { failed, type Verdict } from './group-verdicts.ts';
import {
	type GroupMode,
	type Member,
	TransactionGroup,
	type TransactionGroupParts,
} from './transaction-group.ts';

export interface AloneParts extends TransactionGroupParts {
	readonly isolation: Isolation;
	readonly pool: Connections;
	/** The pool for transactions that run alone, if a slow one must not occupy `pool`. */
	readonly overflow?: Connections;
	/** Set if a transaction that runs alone may use a second connection, while the first holds its turn. */
	readonly spare?: Connections | undefined;
}

export interface Attempt {
	/** The number of conflicts that its transaction has lost. */
	readonly losses: number;
	/** The id under which it is prepared instead of committed. */
	readonly preparedAs?: string | undefined;
}

const alone: GroupMode = { isShared: false, needsProofs: false };

/**
 * Runs a transaction on its own connection, with the full timeout. Another connection holds its turn: a transaction that waited
 * for it itself would begin before those whose commits it then sees, so its `now()` could lie before theirs.
 */
export async function runAlone(
	parts: AloneParts,
	first: Member,
	{ losses, preparedAs }: Attempt,
): Promise<RunOutcome<unknown>> {
	const { isolation, policy, clock } = parts;
	const pool = parts.overflow ?? parts.pool;
	const start = { readOnly: false, isolation, losses };
	// A prepared transaction holds its locks beyond its turn.
	const hasLost = losses >= groupLimits.lossesBeforeTurns && preparedAs === undefined;
	for (let member = first, mayReconnect = true; ;) {
		const run = (from = pool) =>
			from.use(async (server) => {
				const connection = new GroupConnection(server, start, ignore);
				const group = new TransactionGroup(connection, alone, parts);
				await group.add(member);
				const [only] = await group.end({ preparedAs });
				return [only as Verdict, connection.failure?.error] as const;
			});
		const takesTurn = hasLost && parts.spare !== undefined && policy.takesTurn(clock.monotonicMs());
		const [verdict, error] = await (takesTurn ? inTurn(parts, start, run) : run());
		if (typeof verdict !== 'string') return verdict;
		if (verdict === 'reconnect' && !mayReconnect) return failed(error);
		mayReconnect &&= verdict !== 'reconnect';
		member = {
			...member,
			isTrial: false,
			isCautious: member.isCautious || verdict === 'cautious',
		};
	}
}

/** Only one transaction has the turn, so only one needs the spare connection. */
async function inTurn<T>(
	parts: AloneParts,
	start: TransactionStart,
	work: (from?: Connections) => Promise<T>,
): Promise<T> {
	const held = await (parts.overflow ?? parts.pool).use(async (server) => {
		const holder = new GroupConnection(server, start, ignore);
		if (!(await takeTurn(parts, holder))) return undefined;
		return { result: await work(parts.spare).finally(() => holder.rollBack()) };
	});
	return held === undefined ? work() : held.result;
}

/** Returns whether the connection has got the turn. */
export async function takeTurn(
	{ policy, clock }: TransactionGroupParts,
	connection: GroupConnection,
): Promise<boolean> {
	const hasTurn = await connection.takeTurn();
	if (!hasTurn) policy.missedTurn(clock.monotonicMs());
	return hasTurn;
}

function ignore(): void {}
