import {
	type AdminOrigin,
	adminClient,
	allPages,
	type FailedWork,
	type FailedWorkDetails,
	WorkAdmin,
	type WorkFilter,
} from 'flotilla/admin';
import { onShardText } from '../terminal/on-shard.ts';
import { printRows } from '../terminal/print-rows.ts';
import { printable } from '../terminal/printable.ts';
import { duration } from '../terminal/quantity.ts';
import { details, rootCause, table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';
import { type BulkArguments, rejectBulkOptions, runBulk } from './bulk.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { found, type ListArguments, printList } from './print-page.ts';

interface ChoiceArguments extends TargetArguments, Pick<WorkFilter, 'kind'> {
	readonly service?: string;
	readonly shard?: number;
	readonly instance?: string;
}

type RetryArguments = ChoiceArguments & BulkArguments & Pick<WorkFilter, 'state'>;

type Located<Work> = Work & AdminOrigin<'service'>;

const workOf = (options: TargetArguments) => adminClient(WorkAdmin, connectTo(options));

export async function list(options: ListArguments & WorkFilter): Promise<void> {
	const client = workOf(options);
	const { kind, state, service } = options;
	await printList(
		(page) => client.list({ kind, state }, page),
		options,
		(items) => {
			if (items.length === 0)
				return (kind ?? state ?? service) ? 'No failed work matches.' : 'There is no failed work.';
			const rows = items.map((work) => [
				work.kind,
				work.id,
				onShardText(work.service, work.shard),
				work.name,
				stateOf(work),
				String(work.attempts),
				rootCause(work.error),
			]);
			return table([['KIND', 'ID', 'SERVICE', 'NAME', 'STATE', 'ATTEMPTS', 'LAST ERROR'], ...rows]);
		},
	);
}

export async function show(id: string, options: ChoiceArguments): Promise<void> {
	const items = await callOnOne('show', id, options);
	printRows(items, options.json, () => items.map(description).join('\n\n'));
}

export async function retry(id: string | undefined, options: RetryArguments): Promise<void> {
	if (id === undefined && options.all) return retryAll(options);
	if (id === undefined || options.all || options.state !== undefined) {
		throw new UsageError('Give either an id, or --all with --kind and optionally --state.');
	}
	rejectBulkOptions({}, options);
	const items = await callOnOne('retry', id, options);
	printRows(items, options.json, () =>
		items.map((work) => `Retried the ${nameOf(work)}.`).join('\n'),
	);
}

export async function discard(id: string, options: ChoiceArguments): Promise<void> {
	const items = await callOnOne('discard', id, options);
	printRows(items, options.json, () =>
		items.map((work) => `Discarded the ${nameOf(work)}.\n\n${description(work)}`).join('\n'),
	);
}

async function retryAll(options: RetryArguments): Promise<void> {
	const { kind, state } = options;
	if (kind === undefined) throw new UsageError('--all requires --kind. Nothing was retried.');
	const filter = { kind, state };
	await runBulk(workOf(options), { action: 'retry', filter, noun: nounOf(kind) }, options);
}

/** Finds the one piece of work with an id, and calls an operation on it. */
async function callOnOne(
	operation: 'show' | 'retry' | 'discard',
	id: string,
	options: ChoiceArguments,
): Promise<readonly Located<FailedWorkDetails>[]> {
	const client = workOf(options);
	const { service, shard, instance } = options;
	const missing = `There is no failed work with the id '${id}'. See \`flotilla work\`.`;
	const page = await allPages((next) => client.list({ id, kind: options.kind }, next), {
		service,
		shard,
		instance,
	});
	const matches = found(page, missing);
	const choices = new Set(
		matches.map(
			(one) =>
				`--kind ${one.kind} --service ${one.service}${one.shard ? ` --shard ${one.shard}` : ''}`,
		),
	);
	// A service or a shard that is unavailable may have the same id.
	const isChosen =
		service !== undefined && (matches[0].shard === undefined || (shard ?? instance) !== undefined);
	if (matches.length > 1 || (!page.isComplete && !isChosen)) {
		const reason = matches.length > 1 ? 'is ambiguous' : 'may also exist in an unavailable process';
		const how = choices.size < matches.length ? '--instance, and ' : '';
		throw new UsageError(
			`The id '${id}' ${reason}. Nothing was changed. Choose with ${how}${[...choices].join(', or ')}.`,
		);
	}
	const [work] = matches;
	const place = { service: work.service, shard: work.shard, instance };
	return found(await client[operation]({ kind: work.kind, id }, place), missing);
}

function nounOf(kind: FailedWork['kind']): string {
	return kind === 'connector' ? 'message' : kind;
}

function nameOf({ kind, id, service, shard }: Located<FailedWork>): string {
	return `${nounOf(kind)} ${printable(id)} of ${onShardText(service, shard)}`;
}

function stateOf({ state, nextAttemptAtMs = 0 }: FailedWork): string {
	const waitMs = nextAttemptAtMs - Date.now();
	return waitMs > 0 ? `${state} in ${duration(waitMs)}` : state;
}

function description(work: Located<FailedWorkDetails>): string {
	return details({
		kind: work.kind,
		id: work.id,
		service: onShardText(work.service, work.shard),
		name: work.name,
		state: stateOf(work),
		attempts: String(work.attempts),
		payload: JSON.stringify(work.payload),
		'last error': work.error,
	});
}
