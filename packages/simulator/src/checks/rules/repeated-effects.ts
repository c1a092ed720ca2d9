import { isDeclaredError } from 'flotilla';
import type { Recording } from '../../recording/recording.ts';
import {
	type Action,
	errorOf,
	type HandlerRun,
	hasEffect,
	mayHaveEffect,
	type RecordedStatement,
	writesOf,
} from '../../recording/records.ts';
import { concernSameRows } from '../../recording/statements/identifiers.ts';
import { assignsTime } from '../../recording/statements/stored-times.ts';
import { isQuantity, scalarsIn } from '../../recording/values.ts';
import { countersOf } from '../counters.ts';
import type { Suspicion } from '../suspicion.ts';

/** Finds commands, jobs and steps whose retries have had their effect again. */
export function repeatedEffects({ runs, transactions }: Recording): Suspicion[] {
	const writes = transactions.flatMap(writesOf);
	return [...Map.groupBy(runs, ({ key }) => key).values()].flatMap((attempts) => [
		...repeatedCalls(attempts),
		...repeatedRequests(attempts),
		...repeatedWrites(attempts, writes),
	]);
}

/** All attempts together may have as many effects through an operation as one attempt has asked for. */
function repeatedCalls(attempts: readonly HandlerRun[]): Suspicion[] {
	const calls = attempts.flatMap(({ actions }) => actions.filter(({ kind }) => kind === 'call'));
	return [...Map.groupBy(calls, ({ target }) => target).values()].flatMap((same) => {
		const effects = same
			.flatMap((call) => call.effects)
			.filter((run) => !run.operation?.idempotent && run.transactions.some(hasEffect));
		const intended = Math.max(...attempts.map((run) => intendedCalls(run, same)));
		if (new Set(effects.map(({ key }) => key)).size <= intended) return [];
		const { run, target, site, atMs } = (effects.at(-1) as HandlerRun).cause as Action;
		return {
			check: 'repeated-effect',
			name: `${run.name} repeats the effect of ${target}`,
			summary: `${run.name} was retried, and called ${target} with another idempotency key. Both calls took effect.`,
			lines: [{ role: 'called', sites: [site], isOwn: true }],
			remedy: 'Give the call the same input and the same key in every attempt, or no key.',
			runs: effects,
			atMs,
		};
	});
}

/** A call that follows a failure of the platform is a retry. */
function intendedCalls(run: HandlerRun, calls: readonly Action[]): number {
	const own = calls.filter((call) => call.run === run);
	const hasFailed = ({ end }: Action): boolean =>
		errorOf(end) !== undefined && !isDeclaredError(errorOf(end));
	return own.length - own.slice(0, -1).filter(hasFailed).length;
}

function repeatedRequests(attempts: readonly HandlerRun[]): Suspicion[] {
	const requests = attempts
		.flatMap(({ actions }) => actions)
		.filter(({ kind, target }) => kind === 'fetch' && mayHaveEffect(target))
		.filter(({ isStopped }) => !isStopped);
	return [...Map.groupBy(requests, ({ target }) => target).values()]
		.flatMap((same) => [same, same.filter(({ options }) => options === undefined)])
		.flatMap(repeatedRequest);
}

/** @param requests Those to one URL. Their `options` are their `Idempotency-Key`. */
function repeatedRequest(requests: readonly Action[]): Suspicion[] {
	const [first] = requests;
	const again = requests.find(({ run }) => run !== first?.run);
	if (first === undefined || again === undefined) return [];
	if (first.options !== undefined && first.options === again.options) return [];
	if (followsLookup(again)) return [];
	const suspicion: Suspicion = {
		check: 'repeated-effect',
		name: `${again.run.name} repeats a request`,
		summary: `${again.run.name} was retried, and sent ${again.target} again without the same Idempotency-Key.`,
		lines: [{ role: 'sent', sites: [again.site], isOwn: true }],
		remedy:
			'Send `call.commandId`, or the `idempotencyKey` of the step, in that header. For an external API, set `deduplicatedBy`.',
		runs: [first.run, again.run],
		atMs: again.atMs,
	};
	return [suspicion];
}

/** Whether a handler has first asked the same collection, as with `GET /charges?reference=7`. Few doubles remember what it has sent. */
function followsLookup({ target, run, order }: Action): boolean {
	const collection = target.replace(/^\w+ /, 'GET ').replace(/\/?(?:\?.*)?$/, '');
	const ids = scalarsIn(run.input);
	const isInCollection = (other: string): boolean => {
		const rest = other.startsWith(collection) ? other.slice(collection.length) : undefined;
		if (rest === undefined || !/^(?:$|[/?])/.test(rest)) return false;
		// Unlike `/charges/fees`, these ask for the collection, search it, or name one of its items.
		return /^\/?$|[?\d]/.test(rest) || ids.includes(rest.slice(1));
	};
	return run.actions.some(
		(one) => one.kind === 'fetch' && one.order < order && isInCollection(one.target),
	);
}

/** The platform keeps no record of a command that is declared `idempotent`, so its handler must notice a retry. */
function repeatedWrites(
	attempts: readonly HandlerRun[],
	all: readonly RecordedStatement[],
): Suspicion[] {
	if (attempts[0]?.operation?.idempotent !== true) return [];
	const [earlier = [], later = []] = attempts
		.flatMap(({ transactions }) => transactions.map(writesOf))
		.map((writes) => writes.filter((write) => accumulates(write, writes)))
		.filter((writes) => writes.length > 0);
	const suspicions: Suspicion[] = [];
	for (const [index, again] of later.entries()) {
		const suspicion = repeatedWrite(earlier[index], again, all);
		// A write that was necessary again justifies those that follow it.
		if (suspicion === undefined) break;
		suspicions.push(suspicion);
	}
	return suspicions;
}

function repeatedWrite(
	first: RecordedStatement | undefined,
	again: RecordedStatement,
	all: readonly RecordedStatement[],
): Suspicion | undefined {
	if (first?.shape.text !== again.shape.text) return undefined;
	const isBetween = ({ order, transaction }: RecordedStatement): boolean =>
		order > first.order && order < again.order && transaction !== first.transaction;
	if (all.some((other) => isBetween(other) && mayUndo(other, again))) return undefined;
	const runs = [first, again].map(({ transaction }) => transaction.run as HandlerRun);
	const { name } = runs[0] as HandlerRun;
	return {
		check: 'repeated-effect',
		name: `${name} is not idempotent`,
		summary: `${name} is declared \`idempotent\`, but a retry with the same key changed '${again.shape.target}' again.`,
		lines: [{ role: 'written', sites: [again.site, again.transaction.site], isOwn: true }],
		options: [{ address: name, name: 'idempotent' }],
		remedy: 'Remove `idempotent` from the contract, so that the platform recognises retries.',
		runs,
		atMs: again.atMs,
	};
}

/** Whether a write between two attempts may have made the second one necessary. */
function mayUndo(other: RecordedStatement, again: RecordedStatement): boolean {
	if (!concernSameRows(other, again)) return false;
	if (other.shape.verb === 'delete' || !onlyAddsInput(again)) return true;
	if (!other.shape.assigned.some((column) => again.shape.incremented.includes(column)))
		return false;
	const isAlike =
		other.transaction.run?.name === again.transaction.run?.name &&
		other.shape.text === again.shape.text;
	return !isAlike && mayBeGuarded(again);
}

/** Whether a handler has any means to notice that it has made a write before. */
function mayBeGuarded(write: RecordedStatement): boolean {
	const { incremented, compared, tables } = write.shape;
	const { transactions, actions } = write.transaction.run as HandlerRun;
	const statements = transactions.flatMap((one) => one.statements);
	return (
		tables.length > 1 ||
		incremented.some((column) => compared.has(column)) ||
		statements.some((one) => one !== write && !one.shape.isPlatform) ||
		actions.some(({ kind }) => kind === 'call')
	);
}

/** Whether the transaction of a write only adds amounts of its input. One that adds a difference to a target is idempotent. */
function onlyAddsInput(write: RecordedStatement): boolean {
	const { statement, shape, transaction } = write;
	const given = scalarsIn(transaction.run?.input);
	const writes = writesOf(transaction);
	return (
		shape.incremented.length > 0 &&
		shape.assigned.every((one) => shape.incremented.includes(one) || assignsTime(write, one)) &&
		statement.values.filter(isQuantity).every((amount) => given.includes(amount)) &&
		writes.every((one) => accumulates(one, writes))
	);
}

/** Whether a write adds to the data, instead of replacing something. */
function accumulates(write: RecordedStatement, beside: readonly RecordedStatement[]): boolean {
	const { shape } = write;
	if (countersOf(write).length > 0) return true;
	const isReplacing = beside.some(
		(one) => one.shape.verb === 'delete' && one.shape.target === shape.target,
	);
	return shape.verb === 'insert' && shape.assigned.length === 0 && !isReplacing;
}
