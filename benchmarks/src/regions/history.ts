import {
	checkLinearizable,
	checkSessions,
	type Operation,
	type RegisterInput,
	type RegisterOutput,
	register,
	SESSION_GUARANTEES,
	type VersionedOperation,
} from '@flotilla/checkers';
import type { Call, Kind } from './clients.ts';

type RegisterOperation = Operation<RegisterInput, RegisterOutput>;

/** Checks the reads of one kind against the writes in `eu`, whose last number is a register. */
export function linearizability(calls: readonly Call[], kind: Kind): string {
	const writes = calls.filter((call) => call.kind === 'write in eu');
	const byNumber = Map.groupBy(writes, ({ number }) => number ?? 0);
	const history: RegisterOperation[] = [];
	for (const [value, attempts] of byNumber) {
		const write = { process: `write ${value}`, input: { kind: 'write', value } } as const;
		const calledAt = attempts[0]?.calledAt ?? 0;
		const returnedAt = attempts.find(({ error }) => error === undefined)?.returnedAt;
		history.push(
			returnedAt === undefined
				? { ...write, calledAt, returnedAt: Infinity, outcome: 'unknown' }
				: { ...write, calledAt, returnedAt, outcome: 'ok', output: null },
		);
	}
	for (const [process, { calledAt, returnedAt, number = 0 }] of succeeded(calls, kind).entries()) {
		const read = { process, input: { kind: 'read' }, output: number } as const;
		history.push({ ...read, calledAt, returnedAt, outcome: 'ok' });
	}
	return checkLinearizable(register(0), history).verdict;
}

/** Checks all four guarantees for the session that only reads, and for the one that writes. */
export function sessions(calls: readonly Call[]): string {
	const both = [succeeded(calls, 'causal'), succeeded(calls, 'write', 'causal after a write')];
	const versioned = both.map((session) => session.map(toVersioned));
	const verdicts = SESSION_GUARANTEES.map((one) => checkSessions(versioned, one).verdict);
	return verdicts.find((verdict) => verdict !== 'ok') ?? 'ok';
}

/** Compares the acknowledged writes with the rows at the end. */
export function durability(
	calls: readonly Call[],
	entries: readonly { readonly writer: string; readonly number: number }[],
) {
	const stored = new Set(entries.map(({ writer, number }) => `${writer} ${number}`));
	const acknowledged = succeeded(calls, 'write', 'write in eu');
	const lost = acknowledged.filter(({ writer, number }) => !stored.has(`${writer} ${number}`));
	return { acknowledged: acknowledged.length, lost, repeated: entries.length - stored.size };
}

function succeeded(calls: readonly Call[], ...kinds: Kind[]): readonly Call[] {
	return calls.filter(({ kind, error }) => kinds.includes(kind) && error === undefined);
}

function toVersioned({ kind, writer, number = 0 }: Call): VersionedOperation {
	return { kind: kind === 'write' ? 'write' : 'read', key: writer, version: number };
}
