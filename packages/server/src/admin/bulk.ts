import { setTimeout as sleep } from 'node:timers/promises';
import { isFlotillaError } from 'flotilla';
import {
	applyInBulk,
	type BulkClient,
	type BulkProgress,
	type BulkRequest,
	type BulkSelection,
	selectInBulk,
} from 'flotilla/admin';
import { exitCodes } from '../exit-codes.ts';
import { confirm } from '../terminal/confirm.ts';
import { Interruption } from '../terminal/interruption.ts';
import { printRows } from '../terminal/print-rows.ts';
import { duration, quantity } from '../terminal/quantity.ts';
import { table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';
import type { TargetArguments } from './operations-port.ts';
import { requireComplete } from './print-page.ts';

/** The options of a command that changes one item by its id, or many by a filter. */
export interface BulkArguments extends TargetArguments {
	readonly service?: string;
	readonly shard?: number;
	readonly instance?: string;
	readonly all?: boolean;
	readonly dryRun?: boolean;
	readonly yes?: boolean;
	readonly perSecond?: number;
}

interface BulkCommand<Action extends string, Filter> extends BulkRequest<Action, Filter> {
	/** Singular: `saga`. */
	readonly noun: string;
}

const DEFAULT_PER_SECOND = 100;

const VERBS = {
	retry: ['Retry', 'Retried'],
	discard: ['Discard', 'Discarded'],
	compensate: ['Compensate', 'Began to compensate'],
	terminate: ['Terminate', 'Terminated'],
} as const;

type Verb = keyof typeof VERBS;

/** @throws {UsageError} An id comes with an option of bulk actions, which would be ignored: `--dry-run` above all. */
export function rejectBulkOptions(filter: object, options: BulkArguments): void {
	const { all, dryRun, perSecond } = options;
	if (isEmpty({ ...filter, all, dryRun, perSecond })) return;
	throw new UsageError(
		'An id cannot be combined with a filter, --all, --dry-run or --per-second. Nothing was changed.',
	);
}

export function isEmpty(filter: object): boolean {
	return Object.values(filter).every((value) => value === undefined);
}

/** Counts the items that match, asks for a confirmation, and changes them at a pace. */
export async function runBulk<Action extends Verb, Filter extends object>(
	client: BulkClient<Action, Filter>,
	{ noun, ...request }: NoInfer<BulkCommand<Action, Filter>>,
	options: BulkArguments,
): Promise<void> {
	const { service, shard, instance, perSecond = DEFAULT_PER_SECOND } = options;
	const [verb, done] = VERBS[request.action];
	if (isEmpty(request.filter) && !options.all) {
		throw new UsageError('Give an id, a filter, or --all. Nothing was changed.');
	}
	const selection = await selectInBulk(client, request, { service, shard, instance });
	requireComplete(selection);
	const { total } = selection;
	if (total === 0) {
		if (!options.json && selection.isComplete)
			console.log(`No ${noun} to ${request.action} matches.`);
		return;
	}
	const matches = `${quantity(total, noun)} to ${request.action}:\n${overview(selection)}`;
	if (options.dryRun) {
		const counts = [...selection.items].map(([name, { length }]) => ({
			service: name,
			total: length,
		}));
		return printRows(counts, options.json, () => `${matches}\nNothing was changed.`);
	}
	console.error(matches);
	const pace = `${perSecond} a second, in about ${duration((1_000 * total) / perSecond)}`;
	if (!options.yes) await requireConfirmation(`${verb} ${quantity(total, noun)} at ${pace}?`);
	await apply(selection, perSecond, (progress) =>
		printRows([progress], options.json, () =>
			summary(`${done} ${counted(progress, noun)}`, progress),
		),
	);
}

function overview({ items }: BulkSelection): string {
	const rows = [...items].map(([service, own]) => {
		const examples = own.slice(0, 3).map(({ id }) => id);
		return [
			service,
			number(own.length),
			[...examples, ...(own.length > 3 ? ['…'] : [])].join(', '),
		];
	});
	return table([['SERVICE', 'COUNT', 'IDS'], ...rows]);
}

async function requireConfirmation(question: string): Promise<void> {
	if (!process.stdin.isTTY) {
		throw new UsageError('There is no terminal to confirm on: add --yes. Nothing was changed.');
	}
	if (!(await confirm(question))) throw new UsageError('Nothing was changed.');
}

/** @param report Called once at the end, also after an interruption or an error. */
async function apply(
	selection: BulkSelection,
	perSecond: number,
	report: (progress: BulkProgress) => void,
): Promise<void> {
	using interruption = new Interruption();
	let progress = { total: selection.total, changed: 0, skipped: 0, stillFailed: 0 };
	// A terminal gets one line that is rewritten; a log gets few lines.
	const { isTTY } = process.stderr;
	const show = (): void => {
		const line = `${number(handled(progress))} of ${number(progress.total)} done. Ctrl-C stops.`;
		process.stderr.write(isTTY ? `\r${line}` : `${line}\n`);
	};
	const timer = setInterval(show, isTTY ? 250 : 5_000);
	try {
		const onProgress = (next: BulkProgress): void => {
			progress = next;
		};
		await applyInBulk(selection, { perSecond, sleep, signal: interruption.signal, onProgress });
	} catch (error) {
		if (isFlotillaError(error) && error.effect !== 'none') {
			console.error('\nThe last batch may have taken effect, although it is counted as left.');
		}
		throw error;
	} finally {
		clearInterval(timer);
		if (isTTY) process.stderr.write('\r\u001b[K');
		report(progress);
	}
	if (progress.stillFailed > 0) process.exitCode = exitCodes.found;
	if (handled(progress) < progress.total) process.exitCode = exitCodes.interrupted;
}

function counted({ changed, total }: BulkProgress, noun: string): string {
	return `${number(changed)} of ${quantity(total, noun)}`;
}

function summary(changes: string, progress: BulkProgress): string {
	const { total, skipped, stillFailed } = progress;
	const others = [
		[skipped, 'no longer matched'],
		[stillFailed, 'still failed (see `flotilla work`)'],
		[total - handled(progress), 'left'],
	] as const;
	const parts = others.flatMap(([count, text]) => (count > 0 ? `${number(count)} ${text}` : []));
	return `${[changes, ...parts].join(', ')}.`;
}

function handled({ changed, skipped, stillFailed }: BulkProgress): number {
	return changed + skipped + stillFailed;
}

function number(count: number): string {
	return count.toLocaleString('en');
}
