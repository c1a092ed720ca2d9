import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { z } from 'zod';
import { advancing } from '../../call/testing-advancing.ts';
import { contract } from '../../contract/contract.ts';
import { type Sql, sql } from '../../database/statements/sql.ts';
import { defaultLimits } from '../../limits.ts';
import { Notes, TestedNotes } from '../event-streaming/testing-notes.ts';
import { eventLimits } from '../events/limits.ts';
import { projections } from './feature.ts';
import { projectionLimits } from './limits.ts';
import { projection } from './projection.ts';

/** A projection with a row for each note. Its handler fails on the texts in `poison`. */
function lines(
	version: number,
	{ poison = new Set<string>(), more = '', allowMissingEvents = false } = {},
) {
	return projection('lines', {
		version,
		tables: { all: { columns: `place bigint primary key, line text not null${more}` } },
		from: { notes: Notes },
		allowMissingEvents,
		on: {
			notes: {
				written: async ({ text }, { t, tables, position }) => {
					await t.run`insert into ${tables.all} (place, line) values (${position}, ${text + version})`;
					if (poison.has(text)) throw new Error(`${text} is poison`);
				},
			},
		},
	});
}

const { all } = lines(1).tables;
const Line = z.object({ line: z.string() });

async function select(notes: TestedNotes, query: Sql, after?: string | string[]): Promise<string> {
	const rows = await notes.call(({ read }) => read((t) => t.all(Line)`${query}`, { after }));
	return rows.map(({ line }) => line).join(' ');
}

const shown = (notes: TestedNotes, after?: string | string[]) =>
	select(notes, sql`select line from ${all} order by place`, after);
const tablesOf = (notes: TestedNotes) =>
	select(notes, sql`select name as line from sqlite_schema where name like 'lines%' order by name`);
const progress = async (notes: TestedNotes) =>
	(await notes.operate('projections/list')).at(-1) ?? {};
const failing = (notes: TestedNotes) =>
	notes.until(0, async () => 'error' in (await progress(notes)));
const built = (notes: TestedNotes) =>
	notes.until(100, async () => (await progress(notes)).state === 'live');

test('a new projection has the earlier events, and a read sees its own writes without a timer', async () => {
	await using notes = new TestedNotes();
	await notes.start();
	await notes.write(['a']);
	await notes.start({ projections: [lines(1)] });
	assert.equal(await shown(notes), 'a1');
	assert.equal(await shown(notes, await notes.write(['b', 'c'])), 'a1 b1 c1');
	await notes.write(['d']);
	assert.equal(
		await shown(notes, Array(projectionLimits.tokensPerRead).fill('notes:latest')),
		'a1 b1 c1 d1',
	);
	for (const after of ['4', Array(projectionLimits.tokensPerRead + 1).fill('notes:1')]) {
		await assert.rejects(shown(notes, after), { code: 'FLOTILLA_POSITION_INVALID' });
	}
	const inTransaction = notes.call(({ tx }) => tx((t) => t.run`delete from ${all}`));
	await assert.rejects(inTransaction, /only in read\(\): lines.all/);
});

test('projections read nothing while they rest, and then share one page', async () => {
	await using notes = new TestedNotes();
	const seen = { written: 0, struck: 0 };
	const counting = (event: keyof typeof seen) =>
		projection(event, {
			version: 1,
			tables: {},
			from: { notes: Notes },
			on: { notes: { [event]: () => seen[event]++ } },
		});
	await notes.start({ projections: [counting('written'), counting('struck')] });
	await built(notes);
	const emit = () =>
		notes.call(({ tx }) =>
			tx((t) => {
				t.emit.written({ by: 'ada', text: '' });
				t.emit.struck({ by: 'ada', text: '' });
			}),
		);
	const applied = async (count: number): Promise<void> => {
		while (seen.written + seen.struck < 2 * count) await turn();
	};
	const counts = () =>
		['as id\n', 'as page', 'set cursors'].map(
			(part) => notes.statements.filter((text) => text.includes(part)).length,
		);
	// The first event after an idle time does not wait.
	await emit();
	await applied(1);
	notes.statements.length = 0;
	for (let count = 0; count < 20; count++) await emit();
	assert.deepEqual(counts(), [0, 0, 0]);
	notes.clock.advance(defaultLimits.projectionIntervalMs);
	await applied(21);
	assert.deepEqual(counts(), [1, 1, 2]);
	assert.deepEqual(seen, { written: 21, struck: 21 });
});

test('projections do not rest after a full batch', async () => {
	await using notes = new TestedNotes();
	await notes.start({ projections: [lines(1)] });
	await built(notes);
	const isCurrent = async () => (await progress(notes)).lagPositions === 0;
	for (const _ of [1, 2, 3]) {
		await notes.write(Array(eventLimits.readBatchSize).fill('x'));
		await notes.until(0, isCurrent);
	}
});

test('a projection passes gaps in one batch, and does not take them for deleted events', async () => {
	await using notes = new TestedNotes();
	await notes.start();
	const token = await notes.write([...'abc']);
	await notes.spread();
	await notes.start({ projections: [lines(1)] });
	assert.equal(await shown(notes, [token, 'notes:2999999']), 'a1 b1 c1');
	assert.equal(notes.statements.filter((text) => text.includes('set cursors')).length, 1);
	assert.partialDeepStrictEqual(await progress(notes), { lagPositions: 0 });
});

test('a new projection passes deleted events only if it says so, and later versions follow it', async () => {
	await using notes = new TestedNotes();
	await notes.start({ eventRetentionMs: 0 });
	await notes.write([...'ab']);
	await notes.spread();
	notes.clock.advance(eventLimits.sweepIntervalMs);
	await notes.until(0, async () => (await notes.operate('events/log', { last: 2 })).length === 1);
	await notes.start({ projections: [lines(1)] });
	await failing(notes);
	const { state, error } = await progress(notes);
	assert.equal(state, 'building');
	assert.match(String(error), /log of notes has deleted .* `allowMissingEvents: true`/);
	await notes.start({ projections: [lines(1, { allowMissingEvents: true })] });
	assert.equal(await shown(notes), 'b1');
	await notes.start({ projections: [lines(2)] });
	await built(notes);
	assert.equal(await shown(notes), 'b2');
});

test('a poison event stops its projection just before it, visibly, until the handler is fixed', async () => {
	await using notes = new TestedNotes();
	const poison = new Set(['d']);
	await notes.start({ projections: [lines(1, { poison })] });
	await built(notes);
	const token = await notes.write([...'abcd']);
	// The token is now older than the events among which the log looks for it.
	await notes.write(Array(600).fill('x'));
	notes.clock.advance(defaultLimits.projectionIntervalMs);
	await failing(notes);
	assert.equal(await shown(notes), 'a1 b1 c1');
	notes.clock.advance(3_000 - defaultLimits.projectionIntervalMs);
	assert.partialDeepStrictEqual(await progress(notes), {
		lagPositions: 601,
		lagSeconds: 3,
		error: 'notes@1/written at position 4: Error: d is poison',
	});
	const swallowing = notes.call(({ read }) =>
		read((t) => t.all(Line)`select line from ${all}`.catch(() => []), { after: token }),
	);
	await assert.rejects(advancing(notes.clock, swallowing, 100), {
		code: 'FLOTILLA_PROJECTION_BEHIND',
	});
	const metrics = notes.fleet.telemetry.metrics.prometheusText();
	assert.match(metrics, /^flotilla_projection_lag_positions\{.*\} 601$/m);
	assert.match(metrics, /^flotilla_projection_lag_seconds\{.*\} [1-9]/m);
	poison.clear();
	await notes.until(1_000, async () => !('error' in (await progress(notes))));
	assert.equal(await shown(notes, 'notes:latest'), `a1 b1 c1 d1${' x1'.repeat(600)}`);
});

test('queries read the old version until the new one is built, and those of new columns wait', async () => {
	await using notes = new TestedNotes();
	await notes.start({ projections: [lines(1)] });
	await shown(notes, await notes.write([...'abc']));
	const poison = new Set(['c']);
	const next = lines(2, { poison, more: `, mark text default '!'` });
	await notes.start({ projections: [next] });
	await failing(notes);
	assert.equal(await shown(notes), 'a1 b1 c1');
	notes.clock.advance(4_000);
	assert.partialDeepStrictEqual(await progress(notes), {
		state: 'building',
		perSecond: 0.5,
		secondsLeft: 2,
	});

	// With its handlers, the old version also stays up to date.
	await notes.start({ projections: [lines(1), next] });
	const marks = select(notes, sql`select mark as line from ${all}`);
	assert.equal(await shown(notes, await notes.write(['d'])), 'a1 b1 c1 d1');
	// The attempt of this start has read its page before 'd', and must not be the one that succeeds.
	const failedAgain = sql`select name as line from flotilla_views where attempts > 2`;
	await notes.until(0, async () => (await select(notes, failedAgain)) !== '');
	poison.clear();
	assert.equal(await advancing(notes.clock, marks, 1), '! ! ! !');
	assert.equal(await shown(notes), 'a2 b2 c2 d2');
});

test('a projection keeps its log beyond retention for a rebuild, and unused tables go', async () => {
	await using notes = new TestedNotes();
	await notes.start({ projections: [lines(1)] });
	await shown(notes, await notes.write([...'abc']));
	await notes.start({ projections: [lines(2)], eventRetentionMs: 0 });
	await built(notes);
	assert.equal(await tablesOf(notes), 'lines_v1_g1_all lines_v2_g2_all');
	const left = (tables: string) =>
		notes.until(eventLimits.sweepIntervalMs, async () => (await tablesOf(notes)) === tables);
	await left('lines_v2_g2_all');
	await notes.operate('projections/rebuild', { projection: 'lines' });
	await left('lines_v2_g3_all');
	assert.equal(await shown(notes), 'a2 b2 c2');
	await notes.start({ projections: [], uses: [projections] });
	await left('');
});

test('a projection is rebuilt if an earlier release has found it ahead of its log', async () => {
	await using notes = new TestedNotes();
	await notes.start({ projections: [lines(1)] });
	await shown(notes, await notes.write([...'ab']));
	const error = 'the log of notes ends before the cursor: rebuild the projection';
	await notes.call(({ tx }) =>
		tx(async (t) => {
			await t.run`update flotilla_views set error = ${error}, marks = '{}'`;
			await t.run`update flotilla_log set data = replace(data, '"b"', '"x"')`;
		}),
	);
	await notes.start({ projections: [lines(1)] });
	await notes.until(100, async () => (await shown(notes)) === 'a1 x1');
	assert.partialDeepStrictEqual(await progress(notes), { generation: 2, state: 'live' });
});

test('a start rejects a projection that is invalid, or has changed within its version', async () => {
	await using notes = new TestedNotes();
	await notes.start({ projections: [lines(1)] });
	await assert.rejects(
		notes.start({ projections: [lines(1, { more: ', mark text' })] }),
		/raise its version from 1/,
	);
	await assert.rejects(notes.start({ projections: [lines(1), lines(1)] }), /lists it twice/);
	const Other = contract('other', { version: 1, events: { done: { data: Line, key: 'line' } } });
	const unrelated = {
		version: 1,
		tables: {},
		from: { other: Other },
		on: { other: { done: () => {} } },
	};
	await assert.rejects(
		notes.start({ projections: [projection('unrelated', unrelated)] }),
		/lacks other@1 in its needs/,
	);
	assert.throws(() => projection('a; drop', unrelated), /its name must be/);
	assert.throws(() => lines(0), /its version/);
	await assert.rejects(
		notes.start({ projections: [lines(2, { more: ', at timestamp' })] }),
		/not portable/,
	);
});

test('a token beyond the end of its log is the fault of the caller, and holds no read up', async () => {
	await using notes = new TestedNotes();
	await notes.start({ projections: [lines(1)] });
	await notes.write(['a']);
	assert.equal(await shown(notes, 'notes:1'), 'a1');
	await assert.rejects(shown(notes, 'notes:2'), { code: 'FLOTILLA_POSITION_INVALID' });
});
