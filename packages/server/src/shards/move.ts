import {
	abortMove,
	checkMove,
	type MoveParts,
	type MoveProgress,
	type MoveStep,
	moveTenant,
	readMap,
	readPlacement,
} from 'flotilla/internal/shards';
import { exitCodes } from '../exit-codes.ts';
import { Interruption } from '../terminal/interruption.ts';
import { printRows } from '../terminal/print-rows.ts';
import { printable } from '../terminal/printable.ts';
import { Progress } from '../terminal/progress.ts';
import { duration, quantity } from '../terminal/quantity.ts';
import { warn } from '../terminal/warn.ts';
import { UsageError } from '../usage-error.ts';
import { type NamedApp, openShards } from './open-shards.ts';

interface MoveRequest {
	readonly tenant: string;
	readonly to: number;
	readonly json?: boolean | undefined;
}

/** The result for one service. */
interface Moved {
	readonly service: string;
	readonly tenant: string;
	readonly outcome: 'moved' | 'pinned' | 'unchanged';
	readonly from: number | undefined;
	readonly to: number;
	readonly rows: number;
	/** The part of the pause that this command has caused. */
	readonly pausedMs: number;
	/** Whether an earlier command had begun the move. */
	readonly isResumed: boolean;
}

/** An error in one of these steps aborts the move. The later ones must run. */
const ABORTABLE: readonly MoveStep[] = ['hold', 'fence', 'pack', 'copy'];

const STEPS: Readonly<Record<MoveStep, string>> = {
	plan: 'preparing',
	hold: 'waiting for schedules',
	fence: 'pausing the tenant',
	pack: 'collecting jobs and sagas',
	copy: 'copying',
	switch: 'switching',
	clean: 'deleting the old copy',
	release: 'finishing',
};

const UNFINISHED = 'Run the command again, or run `flotilla shards abort`.';

/** `flotilla shards move`. @returns The exit code. */
export async function moveToShard(named: NamedApp, request: MoveRequest): Promise<number> {
	const { tenant, to, json } = request;
	await using shards = await openShards(named);
	if (!shards.configured.includes(to))
		throw new UsageError(
			`Shard ${to} is not configured. The shards are ${shards.configured.join(', ')}.`,
		);
	for (const parts of shards.services) await checkMove(parts, tenant, to);
	using interruption = new Interruption();
	interruption.onImpatience = () => console.error(`\nThe tenant may be paused. ${UNFINISHED}`);
	interruption.signal.addEventListener('abort', () =>
		console.error('\nStopping after this step, so that the tenant is not left paused.'),
	);
	const results: Moved[] = [];
	try {
		for (const parts of shards.services) {
			const moved = await moveOne(parts, request, interruption.signal);
			results.push(moved);
			printRows([moved], json, () => textOf(moved));
		}
	} catch (error) {
		await reportRest(shards.services.slice(results.length), request);
		if (interruption.signal.aborted && error === interruption.signal.reason)
			return exitCodes.interrupted;
		throw error;
	}
	if (results.every(({ outcome }) => outcome === 'pinned'))
		warn(`No service knew '${printable(tenant)}', so nothing was copied. Check its spelling.`);
	return exitCodes.ok;
}

async function moveOne(
	parts: MoveParts,
	{ tenant, to }: MoveRequest,
	signal: AbortSignal,
): Promise<Moved> {
	const service = parts.service.contract.name;
	const [placement, { move }] = await (await parts.databaseOf(1)).snapshot((session) =>
		Promise.all([readPlacement(session, tenant), readMap(session)]),
	);
	// The move of an earlier command goes on to a step that aborts it, which ends its pause.
	if (move === undefined) signal.throwIfAborted();
	let last: MoveProgress = { step: 'plan', copiedRows: 0, expectedRows: 0 };
	let [pausedAtMs, pausedMs]: [number | undefined, number] = [undefined, 0];
	const onProgress = (next: MoveProgress): void => {
		last = next;
		if (next.step === 'fence') pausedAtMs = performance.now();
		if (pausedAtMs !== undefined && (next.step === 'clean' || next.step === 'release')) {
			pausedMs += performance.now() - pausedAtMs;
			pausedAtMs = undefined;
		}
		if (ABORTABLE.includes(next.step)) signal.throwIfAborted();
	};
	const progress = new Progress(() => ({
		share: Math.min(1, last.copiedRows / Math.max(1, last.expectedRows)),
		parts: [
			`${service}: ${STEPS[last.step]}`,
			`${last.copiedRows.toLocaleString('en')} of about ${quantity(last.expectedRows, 'row')}`,
			...(pausedAtMs === undefined
				? []
				: [`paused for ${duration(performance.now() - pausedAtMs)}`]),
		],
	}));
	const from = await moveTenant({ ...parts, onProgress }, tenant, to).finally(() => progress.end());
	const stayed = placement === undefined ? 'pinned' : 'unchanged';
	return {
		service,
		tenant,
		outcome: from === undefined ? stayed : 'moved',
		from,
		to,
		rows: last.copiedRows,
		pausedMs: Math.ceil(pausedMs),
		isResumed: move !== undefined,
	};
}

function textOf({ service, tenant, outcome, from, to, rows, pausedMs, isResumed }: Moved): string {
	const subject = `${service}: '${printable(tenant)}'`;
	if (outcome === 'unchanged') return `${subject} is on shard ${to} already.`;
	if (outcome === 'pinned') return `${subject} has no data, and is now pinned to shard ${to}.`;
	const pause = isResumed
		? 'This has finished an earlier move.'
		: `It was paused for ${duration(pausedMs)}.`;
	return `${subject} has moved from shard ${from} to ${to} with ${quantity(rows, 'row')}. ${pause}`;
}

/** After an error, says for which services the tenant is still to be moved, and whether it is paused. */
async function reportRest(rest: readonly MoveParts[], { tenant }: MoveRequest): Promise<void> {
	for (const { service, databaseOf } of rest) {
		const map = await databaseOf(1)
			.then((home) => home.snapshot(readMap))
			.catch(() => undefined);
		const state =
			map === undefined || map.move?.tenant === tenant
				? `may be paused. ${UNFINISHED}`
				: 'has not moved, and is not paused.';
		console.error(`${service.contract.name}: '${printable(tenant)}' ${state}`);
	}
}

/** `flotilla shards abort`. @returns The exit code. */
export async function abortMoves(
	named: NamedApp,
	{ json }: { readonly json?: boolean | undefined },
): Promise<number> {
	await using shards = await openShards(named);
	let count = 0;
	for (const parts of shards.services) {
		const move = await abortMove(parts);
		if (move === undefined) continue;
		count++;
		const service = parts.service.contract.name;
		const place = move.hasArrived
			? `had arrived on shard ${move.target} already, and stays there`
			: `stays on shard ${move.source}`;
		printRows(
			[{ service, ...move }],
			json,
			() => `${service}: '${printable(move.tenant)}' ${place}.`,
		);
	}
	if (count === 0 && !json) console.log('No move is unfinished.');
	return exitCodes.ok;
}
