// A saved race must fail as long as its bug is there, however its handler is refactored, and pass after any fix.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
	type Regression,
	replayRegression,
	runBatch,
	runSeed,
	type ScriptedCall,
	simulation,
} from '@flotilla/simulator';
import { type Edit, edited } from '../edited.ts';

const app = import.meta.resolve('./auction/app.ts');
const subject = simulation('auction', app, {}, async (world) => {
	const expired = "select id from lots join sales on lot_id = id where state = 'expired'";
	world.always('no sold lot expires', 'lots', expired);
	await world.runWorkload();
});

const principal = { subject: '', issuer: 'test', scopes: ['user'] };
const asUser = { to: ['principal', 'subject'], call: 1, from: ['id'] };
const ofLot = { to: ['input', 'lotId'], call: 2, from: ['lotId'] };

function callOf(id: number, name: string, more: Partial<ScriptedCall> = {}): ScriptedCall {
	const times = { startMs: id * 100, endMs: id * 100 + 10 };
	return { id, operation: `lots.${name}`, idempotencyKey: `key-${id}`, ...times, ...more };
}

function buy(id: number, more: Partial<ScriptedCall>): ScriptedCall {
	return callOf(id, 'buy', { input: { lotId: 1 }, principal, links: [asUser, ofLot], ...more });
}

function saved(...racing: readonly ScriptedCall[]) {
	const setup = [callOf(1, 'register'), callOf(2, 'offer', { principal, links: [asUser] })];
	const found = { kind: 'crash', name: '', message: '' };
	const calls = [...setup, ...racing];
	return {
		version: 2,
		simulation: 'auction',
		seed: 1,
		only: [],
		found,
		calls,
	} satisfies Regression;
}

const twoBuyers = saved(
	buy(3, { endMs: 700 }),
	buy(4, { rivalOf: { handler: 'lots@1/buy', atMs: 400, call: 3, tables: ['lots'] } }),
);

const CHECK = 'const lot = await read';
const WRITE = 'await tx(async';
const END = 'lotId})`;\n\t\t\t\t});';
const READS = 'await read((t) => t.all(Row)`select * from lots`);'.repeat(3);
const CALL = 'await call.fees.charge({ id: crypto.randomUUID() });';
const LOCK = "await using _held = await lock('lot');";

const before = (anchor: string, code: string): Edit => [anchor, code + anchor];
const shortTimeout: Edit = ['buy: ofLot', 'buy: { ...ofLot, timeoutMs: 200 }'];
const withLocks: readonly Edit[] = [
	before('tx, read, call', 'lock, '),
	before('const Lot =', "import { locks } from 'flotilla/locks';"),
	before('needs:', 'uses: [locks], '),
];
const inSaga: readonly Edit[] = [
	before('tx, read, call', 'saga, '),
	[CHECK, "await saga(async (s) => { await s.step('begin', () => 0); const lot = await s.tx"],
	['s.tx((t)', "s.tx('check', (t)"],
	[WRITE, "await s.tx('sell', async"],
	[END, `${END} });`],
];
const checkedAgain = before(
	"await t.run`update lots set state = 'sold'",
	"if (!(await t.first(Row)`select * from lots where state = 'open'`)) throw errors.notOpen({});",
);

const refactorings: Readonly<Record<string, readonly Edit[]>> = {
	'many further reads': [before(CHECK, READS.repeat(20))],
	'a command before its check': [before(CHECK, `${READS} await call.lots.expire({ lotId: 9 });`)],
	'a command before its write': [before(CHECK, READS), before(WRITE, CALL)],
	'a lock around only its write': [...withLocks, before(CHECK, READS), before(WRITE, LOCK)],
	'a short timeout': [shortTimeout],
	'a move into a saga': inSaga,
};

for (const [name, edits] of Object.entries(refactorings)) {
	test(`a saved race still fails after ${name}`, async () => {
		const replacements = edited(app, edits);
		const { report, options } = await replayRegression(subject, twoBuyers, { replacements });
		assert.match(report.failures[0]?.message ?? '', /UNIQUE/);
		assert.notDeepEqual(options.calls, twoBuyers.calls, 'the unchanged replay finds it, too');
		assert.equal((await runSeed(subject, options)).traceHash, report.traceHash);
	});
}

const fixes: Readonly<Record<string, readonly Edit[]>> = {
	'a check in its transaction': [checkedAgain, shortTimeout],
	'a lock, for which the rival waits': [...withLocks, before(CHECK, LOCK)],
	'a check in the last step of its saga': [...inSaga, checkedAgain],
};

for (const [name, edits] of Object.entries(fixes)) {
	test(`a saved race passes with ${name}`, async () => {
		const replacements = edited(app, edits);
		const { report, options } = await replayRegression(subject, twoBuyers, { replacements });
		assert.deepEqual(report.failures, []);
		assert.deepEqual(options.calls, twoBuyers.calls);
	});
}

test('a saved race with a job still fails after further reads, also without the call behind the job', async () => {
	const isOpen = "(await read((t) => t.one(Row)`select * from lots`)).state === 'open'";
	const replacements = edited(app, [
		[" and state = 'open'`;\n\t\t\t\t}),", '`; }); },'],
		['expire: ({ lotId }) =>', `expire: async ({ lotId }) => { ${READS} if (${isOpen}) await`],
	]);
	for (const call of [2, 99]) {
		const rivalOf = { handler: 'lots@1/expire', atMs: 2_000, call, tables: ['lots'] };
		const late = saved(buy(3, { startMs: 2_000, endMs: 2_010, skippedMs: 3_600_000, rivalOf }));
		const { report } = await replayRegression(subject, late, { replacements });
		assert.equal(report.failures[0]?.name, 'no sold lot expires', `call ${call}`);
	}
});

const sweeping = (condition: string, everyMs = 1_000): readonly Edit[] => [
	before('buy: ofLot', 'sweep: {}, '),
	['call }) => ({', `call }) => ({ schedules: { sweep: { everyMs: ${everyMs} } },`],
	[
		'register: () =>',
		`sweep: async () => {
				const open = await read((t) => t.all(Row)\`select * from lots where state = 'open'\`);
				if (open.length > 0) await tx((t) => t.run\`update lots set state = 'expired' ${condition}\`);
			},
			register: async () => await new Promise((resolve) => setTimeout(resolve, 1_500)) ??`,
	],
	['const lot = await read((t) => t.first', 'const lot = await read((t) => t.one'],
];
const withSweep = saved(
	buy(3, { rivalOf: { handler: 'lots@1/sweep', atMs: 300, tables: ['lots'] } }),
);

test('a rival of a frequent schedule waits for the calls that make its data', async () => {
	const racy = await replayRegression(subject, withSweep, {
		replacements: edited(app, sweeping('')),
	});
	assert.equal(racy.report.failures[0]?.name, 'no sold lot expires');
	const replacements = edited(app, sweeping("where state = 'open'"));
	const fixed = await replayRegression(subject, withSweep, { replacements });
	assert.deepEqual(fixed.report.failures, []);
	assert.equal(fixed.interleavings.isCutShort, false);
});

test('a saved race waits for the next run of a rare schedule', async () => {
	const replacements = edited(app, sweeping('', 600_000));
	const { report } = await replayRegression(subject, withSweep, { replacements });
	assert.equal(report.failures[0]?.name, 'no sold lot expires');
});

test('a saved race between two reads needs a preemption at the second', async () => {
	const isSold = '(await read((t) => t.first(Lot)`select lot_id from sales`)) !== undefined';
	const torn = before(WRITE, `if (${isSold}) throw new Error('open and sold');`);
	const replacements = edited(app, [before(CHECK, READS), torn, checkedAgain]);
	const { report, options } = await replayRegression(subject, twoBuyers, { replacements });
	assert.match(report.failures[0]?.message ?? '', /open and sold/);
	assert.equal(options.calls?.at(-1)?.preempts?.before, 'read');
});

test('a saved race with a late write of the rival needs a pause until its end', async () => {
	const wait = 'await new Promise((resolve) => setTimeout(resolve, 50));';
	const fee = `\n// flotilla-ignore partial-effect: each attempt costs\n${CALL}`;
	const replacements = edited(app, [before(CHECK, READS + fee + wait)]);
	const { report, options } = await replayRegression(subject, twoBuyers, { replacements });
	assert.match(report.failures[0]?.message ?? '', /UNIQUE/);
	assert.equal(options.calls?.at(-1)?.preempts?.until, 'end');
});

test('the search for a saved warning ends at that warning', async () => {
	const guarded = before('`;\n\t\t\t\t\tawait t.run`insert into sales', " and state = 'open'");
	const tolerant: Edit = [
		END,
		'lotId}) on conflict do nothing`; t.enqueue.fees.charge({ id: crypto.randomUUID() }); });',
	];
	const replacements = edited(app, [before(CHECK, READS), guarded, tolerant]);
	const name = 'lots@1/buy ignores that a statement changed no row';
	const found = { kind: 'warning', name, message: '' };
	const replayed = await replayRegression(subject, { ...twoBuyers, found }, { replacements });
	assert.equal(replayed.report.warnings[0]?.name, found.name);
	assert.equal(replayed.interleavings.tried, 1);
});

test('among many overlapping calls, the saved race comes first and the limit is reported', async () => {
	const others = Array.from({ length: 96 }, (_, index) =>
		callOf(10 + index, 'register', { startMs: 900 }),
	);
	const crowded = { ...twoBuyers, calls: [...twoBuyers.calls, ...others] };
	const searched = (edit: Edit) =>
		replayRegression(subject, crowded, { replacements: edited(app, [edit]) });
	assert.deepEqual((await searched(before(CHECK, READS))).interleavings, {
		tried: 1,
		isCutShort: false,
	});
	assert.deepEqual((await searched(checkedAgain)).interleavings, { tried: 4, isCutShort: true });
});

test('a batch counts the search as one run, and reports the interleaving that fails', async () => {
	const replacements = edited(app, [before(CHECK, READS)]);
	const options = { only: [], calls: twoBuyers.calls, replacements };
	const { runs, findings } = await runBatch({ files: [app], seeds: [1], jobs: 1, options });
	assert.equal(runs, 1);
	assert.equal(findings[0]?.remark, undefined);
	assert.deepEqual(findings[0]?.investigated?.calls?.at(-1)?.preempts, {
		call: 3,
		before: 'write',
		number: 1,
		until: 'commit',
	});
});
