import {
	assignedValue,
	assignSameValue,
	conditionHas,
	conditionStringsOf,
} from '../recording/assignments.ts';
import { bindingsOf } from '../recording/bindings.ts';
import {
	concernOtherRows,
	concernSameRows,
	namesRows,
	parametersOf,
	readBefore,
} from '../recording/identifiers.ts';
import { insertedValues } from '../recording/inserted-values.ts';
import { type Recording, textOf } from '../recording/recording.ts';
import {
	type Action,
	enqueuesAtOnce,
	type HandlerRun,
	hasEffect,
	type RecordedStatement,
	type RecordedTransaction,
	writesOf,
} from '../recording/records.ts';
import { isStateColumn, isTimeOfChange } from '../recording/word-lists.ts';
import { countersOf } from './counters.ts';
import { mentions } from './guesses.ts';
import type { Suspicion } from './suspicion.ts';

/** The committed transaction of an event or a job. */
interface Delivery {
	readonly transaction: RecordedTransaction;
	readonly run: HandlerRun;
	readonly cause: Action;
}

/** How many deliveries may lie between two that have overtaken each other. */
const DISTANCE_MAX = 100;

/** Finds events and jobs that have overtaken earlier ones, where their handlers seem to rely on the order. */
export function eventOrder({ transactions }: Recording): Suspicion[] {
	const deliveries = transactions
		.flatMap(deliveryOf)
		.sort((left, right) => committedMs(left.transaction) - committedMs(right.transaction));
	const byTrace = Map.groupBy(transactions, ({ run }) => run?.traceId);
	const premature = deliveries.flatMap((one) =>
		beforeOwnTrace(one, byTrace.get(one.run.traceId) ?? []),
	);
	const overtaking = [...Map.groupBy(deliveries, ({ run }) => run.service).values()].flatMap(
		(own) =>
			own.flatMap((early, index) =>
				own
					.slice(index + 1, index + DISTANCE_MAX)
					.filter((late) => precedes(late.cause, early.cause))
					.flatMap((late) => [
						...dropped(early, late),
						...preempted(early, late),
						...orphaned(early, late, own),
						...settledWithout(early, late),
						...overwritten(early, late),
						...revived(early, late),
						...swept(early, late),
					]),
			),
	);
	return [...overtaking, ...premature];
}

function deliveryOf(transaction: RecordedTransaction): Delivery[] {
	const { run } = transaction;
	const cause = run?.cause;
	if (run === undefined || cause === undefined || transaction.committedMs === undefined) return [];
	return cause.kind === 'emit' || enqueuesAtOnce(cause) ? [{ transaction, run, cause }] : [];
}

function precedes(first: Action, second: Action): boolean {
	if (first.transaction === second.transaction) return first.order < second.order;
	return committedMs(first.transaction) < second.atMs;
}

function committedMs(transaction: RecordedTransaction | undefined): number {
	return transaction?.committedMs ?? Infinity;
}

/** The early one has found no row, which the late one then inserts, or gives the state that it has looked for. */
function dropped(early: Delivery, late: Delivery): Suspicion[] {
	const missed = early.transaction.statements.filter((statement) => foundNothing(statement, early));
	return missed.flatMap((miss) => {
		const write = writesOf(late.transaction).find((one) =>
			one.shape.verb === 'insert' ? concernSameRows(miss, one) : provides(one, miss),
		);
		if (write === undefined || hasSeen(late, early, miss)) return [];
		const outcome = `It found no matching row in '${write.shape.target}', and its change is lost.`;
		return [suspicionOf([early, miss], [late, write], outcome)];
	});
}

/** The late one has found no row, because the early one has already moved it on from the state that both look for. */
function preempted(early: Delivery, late: Delivery): Suspicion[] {
	if (!areDifferentEventsOfOneService(early, late)) return [];
	const missed = late.transaction.statements.filter(
		(one) => one.shape.verb === 'select' && foundNothing(one, late),
	);
	return missed.flatMap((miss) => {
		const write = writesOf(early.transaction).find((one) => takesAway(one, miss));
		if (write === undefined) return [];
		const outcome = `The older one has found its rows of '${write.shape.target}' in a later state, and did nothing.`;
		return [suspicionOf([early, write], [late, miss], outcome)];
	});
}

/** The early one has deleted a row, without which the late one skips its writes to other tables. */
function orphaned(early: Delivery, late: Delivery, all: readonly Delivery[]): Suspicion[] {
	if (!areDifferentEventsOfOneService(early, late)) return [];
	const earlyWrites = writesOf(early.transaction);
	return late.transaction.statements.flatMap((miss) => {
		if (hasFoundRows(miss) || miss.shape.verb === 'insert' || !namesRows(miss)) return [];
		const deletion = earlyWrites.find(
			(one) => one.shape.verb === 'delete' && concernSameRows(one, miss),
		);
		if (deletion === undefined || tablesWrittenAfter(miss).length > 0) return [];
		const skipped = all
			.flatMap(({ run, transaction }) => (run.name === late.run.name ? transaction.statements : []))
			.filter((one) => one.shape === miss.shape && hasFoundRows(one))
			.flatMap(tablesWrittenAfter)
			.find((table) => !miss.shape.tables.includes(table) && !deletesFrom(earlyWrites, table));
		if (skipped === undefined) return [];
		const outcome = `The older one has found its row of '${deletion.shape.target}' deleted, and skipped its change of '${skipped}'.`;
		return [suspicionOf([early, deletion], [late, miss], outcome)];
	});
}

/** The early one has used an amount of a row and moved that row on. The late one then adds to it, without checking its state. */
function settledWithout(early: Delivery, late: Delivery): Suspicion[] {
	if (!areDifferentEventsOfOneService(early, late)) return [];
	const [addition, other] = late.transaction.statements.filter(({ shape }) => !shape.isPlatform);
	if (!addition?.changes || other !== undefined || late.transaction.actions.length > 0) return [];
	const { text, target } = addition.shape;
	const writes = writesOf(early.transaction);
	// Reading the amount is not enough: a spread does that too.
	if (writes.length + early.transaction.actions.length < 2) return [];
	return writes.flatMap((write) => {
		const states = write.shape.assigned.filter(isStateColumn);
		if (states.length === 0 || states.some((column) => mentions(text, column))) return [];
		if (!namesRows(addition) || !concernSameRows(addition, write)) return [];
		const read = readBefore(write) ?? write;
		const column = countersOf(addition).find(
			(one) => read.used?.has(one) && !write.shape.assigned.includes(one),
		);
		if (column === undefined) return [];
		const outcome = `It used '${target}.${column}' before the older one had added to it.`;
		return [suspicionOf([early, read], [late, addition], outcome)];
	});
}

/** Only the events of one service can be given an order. */
function areDifferentEventsOfOneService(early: Delivery, late: Delivery): boolean {
	return (
		early.cause.run.service === late.cause.run.service && early.run.address !== late.run.address
	);
}

function hasFoundRows({ shape, rows, changes }: RecordedStatement): boolean {
	return shape.verb === 'select' ? rows?.length !== 0 : changes !== 0;
}

function tablesWrittenAfter({ transaction, order }: RecordedStatement): readonly string[] {
	return writesOf(transaction).flatMap((one) => (one.order > order ? `${one.shape.target}` : []));
}

function deletesFrom(writes: readonly RecordedStatement[], table: string): boolean {
	return writes.some(({ shape }) => shape.verb === 'delete' && shape.target === table);
}

/** Whether an update has the same condition as a query, and changes a column of it. */
function takesAway(write: RecordedStatement, query: RecordedStatement): boolean {
	const { verb, assigned, condition } = write.shape;
	return (
		verb === 'update' &&
		query.shape.condition.startsWith(condition) &&
		conditionStringsOf(write).every((text) => conditionHas(query, text)) &&
		assigned.some((column) => mentions(condition, column)) &&
		concernSameRows(write, query)
	);
}

/** It has found no row, or not the state, that the command or the saga behind it writes only afterwards. */
function beforeOwnTrace(early: Delivery, trace: readonly RecordedTransaction[]): Suspicion[] {
	const { transaction, run } = early;
	if (hasEffect(transaction)) return [];
	const later = trace
		.filter(
			(one) =>
				one.service === run.service &&
				committedMs(one) > committedMs(transaction) &&
				deliveryOf(one).length === 0,
		)
		.flatMap(writesOf);
	return transaction.statements
		.filter((one) => foundNothing(one, early))
		.flatMap((miss) => {
			const write = later.find((one) => provides(one, miss));
			const writer = write?.transaction.run;
			if (write === undefined || writer === undefined) return [];
			return {
				check: 'event-order',
				name: `${run.name} seems to rely on the order`,
				summary: `${run.address} arrived before ${writer.name} had written '${write.shape.target}'. It found no matching row, and its change is lost.`,
				lines: [
					{ role: 'ran first', sites: [miss.site], isOwn: true },
					{ role: 'ran second', sites: [write.site], isOwn: true },
				],
				remedy:
					'Write the row before the call that causes it, or make the handlers work in either order.',
				runs: [run, writer],
				atMs: committedMs(write.transaction),
			};
		});
}

/** Whether a write creates the row, or sets the state, that a statement has looked for. */
function provides(write: RecordedStatement, miss: RecordedStatement): boolean {
	if (write.shape.verb === 'insert')
		return concernSameRows(miss, write) && !includesChange(write, miss);
	const isExpected = (column: string): boolean => {
		const state = assignedValue(write, column);
		const isRequired = new RegExp(`\\b${column} ?(?:=|in\\b)`).test(miss.shape.condition);
		return isRequired && typeof state === 'string' && conditionHas(miss, state);
	};
	return (
		miss.shape.tables.includes(write.shape.target as string) &&
		!concernOtherRows(write, miss) &&
		write.shape.assigned.some(isExpected)
	);
}

/** Whether an insert has the values that an update would have set, so that nothing is lost. */
function includesChange({ statement }: RecordedStatement, update: RecordedStatement): boolean {
	const values = update.shape.assigned.map((column) => assignedValue(update, column));
	const isInserted = (value: unknown): boolean =>
		statement.values.some((one) => one === value) ||
		statement.strings.some((text) => text.includes(`'${value}'`));
	return values.length > 0 && values.every(isInserted);
}

function foundNothing(statement: RecordedStatement, { transaction }: Delivery): boolean {
	const { shape, rows, changes } = statement;
	if (shape.isPlatform || !namesRows(statement)) return false;
	if (shape.verb === 'select') return rows?.length === 0 && !hasEffect(transaction);
	const isWrittenOtherwise = writesOf(transaction).some((one) => one.shape.target === shape.target);
	return changes === 0 && !meetsDuplicate(statement) && !isWrittenOtherwise;
}

/** An insert that reads no other table has no other reason to change nothing. */
function meetsDuplicate({ shape, changes }: RecordedStatement): boolean {
	return changes === 0 && shape.verb === 'insert' && shape.tables.length === 1;
}

/** Whether the late one has looked at a table that the early one has written, such as one of tombstones. */
function hasSeen(late: Delivery, early: Delivery, about: RecordedStatement): boolean {
	// The tombstone for these rows may have been there already.
	const repeated = early.transaction.statements.filter(
		(one) =>
			meetsDuplicate(one) && parametersOf(about).every((key) => parametersOf(one).includes(key)),
	);
	const written = [...writesOf(early.transaction), ...repeated].map(({ shape }) => shape.target);
	return late.transaction.statements.some(({ shape }) =>
		shape.tables.some((table) => written.includes(table) && table !== shape.target),
	);
}

/** The late one has replaced a newer value by its older one, without a condition on it. */
function overwritten(early: Delivery, late: Delivery): Suspicion[] {
	const isReading = late.transaction.statements.some(({ shape }) => shape.verb === 'select');
	if (isReading) return [];
	return writesOf(late.transaction).flatMap((older) => {
		const { assigned, incremented, condition } = older.shape;
		const newer = writesOf(early.transaction).find((one) => concernSameRows(older, one));
		if (newer === undefined || !namesRows(older) || isSame(older, newer)) return [];
		const columns = newer.shape.assigned;
		const column = assigned
			.filter((one) => columns.includes(one) && !incremented.includes(one) && !isTimeOfChange(one))
			.find((one) => !assignSameValue(older, newer, one));
		if (column === undefined || columns.some((one) => mentions(condition, one))) return [];
		const outcome = `The older one has overwritten '${older.shape.target}.${column}'.`;
		return [suspicionOf([early, newer], [late, older], outcome)];
	});
}

/** The early one has deleted a row, which an upsert of the late one then brings back. */
function revived(early: Delivery, late: Delivery): Suspicion[] {
	const deletes = writesOf(early.transaction).filter(
		(one) => one.shape.verb === 'delete' && namesRows(one),
	);
	return deletes.flatMap((deletion) => {
		const isOfTable = ({ shape }: RecordedStatement) => shape.target === deletion.shape.target;
		// A delete together with an insert replaces rows.
		if (writesOf(early.transaction).some((one) => isOfTable(one) && one.shape.verb === 'insert'))
			return [];
		const upsert = writesOf(late.transaction).find(
			(one) =>
				isOfTable(one) &&
				one.shape.text.includes(' do update ') &&
				one.shape.incremented.length === 0 &&
				concernSameRows(deletion, one),
		);
		if (upsert === undefined || hasSeen(late, early, deletion)) return [];
		const outcome = `The older one has brought back a deleted row of '${upsert.shape.target}'.`;
		return [suspicionOf([early, deletion], [late, upsert], outcome)];
	});
}

/** The late one has deleted a row that did not exist when it was sent, because its condition is too broad. */
function swept(early: Delivery, late: Delivery): Suspicion[] {
	if (!areDifferentEventsOfOneService(early, late)) return [];
	// After a query, it may have chosen its rows on purpose.
	if (late.transaction.statements.some(({ shape }) => !shape.isPlatform && shape.verb === 'select'))
		return [];
	const inserts = writesOf(early.transaction).filter(
		({ shape }) => shape.verb === 'insert' && shape.assigned.length === 0,
	);
	return writesOf(late.transaction).flatMap((older) => {
		if (older.shape.verb !== 'delete' || /cache/.test(older.shape.target as string)) return [];
		const newer = inserts.find((one) => selectsRowOf(older, one));
		if (newer === undefined) return [];
		const outcome = `The older one has deleted the new row of '${older.shape.target}'.`;
		return [suspicionOf([early, newer], [late, older], outcome)];
	});
}

const EQUALITIES = /^ where \w+ ?= ?\?(?: and \w+ ?= ?\?)*$/;

/** Whether the row of an insert certainly meets the condition of a statement. */
function selectsRowOf(selecting: RecordedStatement, insert: RecordedStatement): boolean {
	const { target, condition } = selecting.shape;
	if (target !== insert.shape.target || !EQUALITIES.test(condition)) return false;
	const bindings = bindingsOf(selecting.statement);
	// A literal is a question mark too, but has no binding.
	if (bindings.length !== condition.split('?').length - 1) return false;
	return bindings.every(({ column, value }) => {
		const inserted = insertedValues(insert, column.toLowerCase());
		return inserted.length === 1 && inserted[0] === value;
	});
}

function isSame(left: RecordedStatement, right: RecordedStatement): boolean {
	return textOf(left.statement) === textOf(right.statement);
}

function suspicionOf(
	[early, first]: readonly [Delivery, RecordedStatement],
	[late, second]: readonly [Delivery, RecordedStatement],
	outcome: string,
): Suspicion {
	const hasOneSender = early.cause.run.service === late.cause.run.service;
	const events = [late, early].flatMap(({ cause, run }) =>
		hasOneSender && cause.kind === 'emit' ? run.address : [],
	);
	const reason = hasOneSender
		? 'only events and jobs with the same key keep their order'
		: 'events and jobs of different services have no order';
	return {
		check: 'event-order',
		name: `${early.run.name} seems to rely on the order`,
		summary: `${early.run.address} arrived before an earlier ${late.run.address}: ${reason}. ${outcome}`,
		lines: [
			{ role: 'sent first', sites: [late.cause.site], isOwn: false },
			{ role: 'sent second', sites: [early.cause.site], isOwn: false },
			{ role: 'ran first', sites: [first.site], isOwn: true },
			{ role: 'ran second', sites: [second.site], isOwn: true },
		],
		options: [...new Set(events)].map((address) => ({ address, name: 'key' })),
		remedy: hasOneSender
			? 'Give both the same key, or make the handlers work in either order.'
			: 'Make the handlers work in either order.',
		runs: [late.run, early.run],
		atMs: committedMs(late.transaction),
	};
}
