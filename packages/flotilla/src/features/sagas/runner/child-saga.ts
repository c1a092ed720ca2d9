import { versionIn } from '../../../context/identity.ts';
import { DeclaredError } from '../../../contract/declared-error.ts';
import { isFlotillaError } from '../../../errors/flotilla-error.ts';
import type { Limits } from '../../../limits.ts';
import type { StartedSaga } from '../../../service/saga-control.ts';
import type { ServedVersions } from '../../../service/served-versions.ts';
import { incompatible } from '../model/incompatibility.ts';
import { parentOption } from '../model/input-checks.ts';
import type { Entry } from '../model/journal.ts';
import { readResponse, settledOf } from '../model/response.ts';
import type { BegunSaga } from '../model/stored-saga.ts';
import { childSignal } from '../store/signals.ts';
import type { Attempt } from './attempt.ts';

interface StartingTransaction {
	readonly startSaga: Readonly<Record<string, (...args: unknown[]) => Promise<StartedSaga>>>;
}

export interface ChildCall {
	readonly versions: ServedVersions;
	readonly name: string;
	readonly input: unknown;
	readonly options: object | undefined;
}

/**
 * Implements `s.child` by two steps: a transaction that starts the child, and a wait for the signal with its response. The
 * compensation of the first one compensates the child.
 */
export async function runChild(
	attempt: Attempt,
	parent: BegunSaga,
	{ versions, name, input, options }: ChildCall,
	{ callDepth }: Limits,
): Promise<unknown> {
	const command = versions.current;
	const subject = `The child saga ${command.address} did not start`;
	const start = async (t: unknown): Promise<string> => {
		if (parent.depth >= callDepth)
			throw new TypeError(`${subject}: it is nested in ${callDepth} others (limit 'callDepth').`);
		const startSaga = (t as StartingTransaction).startSaga[command.name];
		const started = await startSaga?.(input, { ...options, [parentOption]: parent });
		if (started?.isNew) return started.id;
		throw new TypeError(`${subject}: another saga has the id '${started?.id}'.`);
	};
	const id = await attempt.transaction(`child ${name}`, start, {
		compensationFor: (child) => ({ child: String(child) }),
	});
	const wait = { signals: [childSignal(String(id))], forMs: Infinity };
	const ended = await attempt.wait(`end of child ${name}`, wait, (entry) =>
		read(versions, entry, parent),
	);
	const { value, error } = ended as ReturnType<typeof read>;
	if (error !== undefined) throw error;
	return value;
}

function read(
	versions: ServedVersions,
	{ step, value }: Entry,
	parent: BegunSaga,
): { readonly value?: unknown; readonly error?: DeclaredError } {
	const command = versions.current;
	const settled = settledOf(versions, readResponse(value, versionIn(parent.operation)));
	if ('problem' in settled) {
		const isNewer = (settled.ofVersion ?? 0) > command.version;
		throw incompatible({
			problem: `the stored result of '${step}' ${settled.problem}`,
			step,
			isNewer,
		});
	}
	if ('value' in settled) return settled;
	const { error } = settled;
	if (!isFlotillaError(error)) return { error };
	// Only a declared error compensates the parent. No contract declares this one, not even in a recursion.
	const data = { reason: error.message };
	return { error: new DeclaredError(`the child saga ${command.address}`, error.code, data) };
}
