// Model-written bugs, and correct code that must get no warning.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Report, type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { type Calls, namesOf } from '../../scenarios.ts';
import { Permits } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const DAY_MS = 86_400_000;

function run(
	calls: Calls,
	edits: readonly Edit[] = [],
	more: Partial<SimulateOptions> = {},
): Promise<Report> {
	const options = { ...quiet, warnings: true } as const;
	return simulate(app, { ...options, replacements: edited(app, edits), ...more }, async (world) => {
		world.double('https://print.example', () => Response.json({}));
		await calls(world);
		await world.sleep(3_000);
	});
}

function clientOf(world: World, subject = 'ada', tenant = 'acme') {
	const principal = { subject, issuer: 'test', tenant, scopes: ['user', 'clerk'] };
	return world.client(Permits, { principal });
}

/** Counts the seeds in which a generated workload gets this warning, and allows no other. */
async function seedsWith(
	warning: string,
	exclude: readonly string[],
	edits: readonly Edit[],
	{ seeds = 6, ...more }: Partial<SimulateOptions> & { readonly seeds?: number } = {},
): Promise<number> {
	const workload = {
		calls: 45,
		exclude: exclude.map((name) => `permits.${name}`),
	};
	const names = [];
	for (let seed = 1; seed <= seeds; seed++)
		names.push(
			...namesOf(await run((world) => world.runWorkload(workload), edits, { ...more, seed })),
		);
	assert.deepEqual(
		names.filter((name) => name !== warning),
		[],
	);
	return names.length;
}

describe('a job that expires a row', () => {
	const warning = 'permits@1/expire ignores a postponed deadline';
	const bug: Edit = [' || due.validUntil > stored(Date.now() + 60_000)', ''];
	const extending =
		(skippedMs: number): Calls =>
		async (world) => {
			await clientOf(world).extend(await clientOf(world).request());
			world.skipTime(skippedMs);
		};
	const asNumber: readonly Edit[] = [
		['(ms: number): string => new Date(ms).toISOString()', '(ms: number) => ms'],
		['validUntil: z.string()', 'validUntil: z.int()'],
		['valid_until text', 'valid_until bigint'],
		['Date.parse(permit.validUntil)', 'permit.validUntil'],
	];

	test('at its old deadline gets a warning, whether that is a string or a number', async () => {
		for (const edits of [[bug], [bug, ...asNumber]]) {
			const report = await run(extending(DAY_MS), edits);
			assert.deepEqual(namesOf(report), [warning]);
			assert.match(report.warnings[0]?.message ?? '', /postponed .*set valid_until.*\n +ended /s);
		}
	});

	test('gets it if upserts move the deadline and change the state', async () => {
		const upsert = (column: string, state: string, until: string): string =>
			`insert into permits (tenant, id, holder, state, valid_until) values (\${currentTenant()}, \${id}, 'ada', ${state}, ${until})
				on conflict (id) do update set ${column} = excluded.${column}`;
		const ofRow = `where tenant = \${currentTenant()} and id = \${id}`;
		const [state, until] = [`\${state}`, `\${stored(untilMs)}`];
		const upserts: readonly Edit[] = [
			[
				`update permits set valid_until = ${until} ${ofRow}`,
				upsert('valid_until', "'open'", until),
			],
			[`update permits set state = ${state} ${ofRow}`, upsert('state', state, "''")],
		];
		assert.deepEqual(namesOf(await run(extending(DAY_MS), upserts)), []);
		assert.deepEqual(namesOf(await run(extending(DAY_MS), [bug, ...upserts])), [warning]);
	});

	test('gets none if its `jobKey` has only missed it across tenants that the app does not have', async () => {
		const withoutTenants: readonly Edit[] = [
			bug,
			[`\${currentTenant()}`, "'all'"],
			['{ delayMs: DAY_MS }', '{ delayMs: DAY_MS, jobKey: id }'],
		];
		const withKey: Edit = ['{ at: new Date(untilMs) }', '{ at: new Date(untilMs), jobKey: id }'];
		const extendingIn =
			(tenant: string): Calls =>
			async (world) => {
				await clientOf(world, 'ada', tenant).extend(await clientOf(world).request());
				world.skipTime(DAY_MS);
			};
		const cancelling: Edit = [
			't.enqueue.self.expire({ id }, { at: new Date(untilMs) })',
			'await t.cancelJob.self.expire(id)',
		];
		for (const attempt of [withKey, cancelling])
			assert.deepEqual(namesOf(await run(extendingIn('other'), [...withoutTenants, attempt])), []);
		// The app has tenants, although no column has their plain names.
		const encoded = withoutTenants.with(1, [`\${currentTenant()}`, `\${currentTenant() && 'all'}`]);
		assert.deepEqual(namesOf(await run(extendingIn('other'), [...encoded, withKey])), [warning]);
		// Without an attempt to replace the job, the tenant makes no difference.
		for (const tenant of ['acme', 'other'])
			assert.deepEqual(namesOf(await run(extendingIn(tenant), withoutTenants)), [warning]);
	});

	test('gets it also if SQL computes the new deadline', async () => {
		const adding: Edit = [
			`set valid_until = \${stored(untilMs)}`,
			`set valid_until = valid_until + ${DAY_MS}`,
		];
		assert.deepEqual(namesOf(await run(extending(DAY_MS), [bug, ...asNumber, adding])), [warning]);
	});

	test('is no problem if a large number has grown', async () => {
		const size: Edit = [`set valid_until = \${stored(untilMs)}`, 'set valid_until = 5000000000'];
		assert.deepEqual(namesOf(await run(extending(DAY_MS), [bug, ...asNumber, size])), []);
	});

	test('is no problem if it checks the deadline, or runs after the new one', async () => {
		assert.deepEqual(namesOf(await run(extending(DAY_MS))), []);
		assert.deepEqual(namesOf(await run(extending(3 * DAY_MS))), []);
	});

	test('is no problem if another time has moved', async () => {
		const appointment: Edit = ['stored(Date.now() + DAY_MS)', 'stored(Date.now() + 5 * DAY_MS)'];
		assert.deepEqual(namesOf(await run(extending(DAY_MS), [bug, appointment])), []);
	});

	test('runs between the two deadlines in a generated workload', async () => {
		assert.ok((await seedsWith(warning, ['grade', 'revoke'], [bug])) >= 3);
		assert.equal(await seedsWith(warning, ['grade', 'revoke'], []), 0);
	});
});

describe('a long timer in the place of a job', () => {
	const warning = 'permits@1/request leaves work to a timer in memory';
	const job = 't.enqueue.self.expire({ id }, { delayMs: DAY_MS });';
	const helper: Edit = [
		'({ tx, currentTenant }) => {',
		'({ tx, call, currentTenant }) => { const expire = (id: string) => call.self.expire({ id }).catch(() => {});',
	];
	const exclude = ['extend', 'grade', 'revoke', 'withdraw'].map((name) => `permits.${name}`);
	const namesWith = async (code: string) =>
		namesOf(await run((world) => world.runWorkload({ calls: 3, exclude }), [helper, [job, code]]));

	test('gets a warning, however it is written', async () => {
		for (const code of [
			'setTimeout(() => void call.self.expire({ id }), DAY_MS);',
			'setTimeout(expire, DAY_MS, id);',
			'setTimeout(expire, DAY_MS, id); const poll = () => setTimeout(poll, 55_000); poll();',
			'new Promise((resolve) => setTimeout(resolve, DAY_MS)).then(() => expire(id));',
			'const dueMs = Date.now() + DAY_MS; setTimeout(() => Date.now() >= dueMs && expire(id), DAY_MS);',
			"setTimeout(() => fetch('https://print.example', { method: 'POST' }), DAY_MS);",
			"setTimeout(() => fetch('https://print.example', { method: 'DELETE' }), DAY_MS);",
		])
			assert.deepEqual(await namesWith(code), [warning], code);
	});

	test('is no problem if it is cleared, or changes only memory', async () => {
		for (const code of [
			'clearTimeout(setTimeout(expire, DAY_MS, id));',
			'setTimeout(() => new Map().delete(id) /* until the next fetch() */, DAY_MS);',
			"setTimeout(() => fetch('https://print.example/prices'), DAY_MS);",
			"setTimeout(() => fetch('https://print.example/oauth/token', { method: 'POST', body: 'grant_type=refresh_token' }), DAY_MS);",
			'const watchdog = setTimeout(expire, DAY_MS, id); setInterval(() => watchdog.refresh(), 600_000);',
			'const watchdog = setTimeout(expire, DAY_MS, id); const beat = () => setTimeout(() => watchdog.refresh() && beat(), 55_000); beat();',
			'const guard = setTimeout(expire, DAY_MS, id); setTimeout(() => setTimeout(clearTimeout, 40_000, guard), 40_000);',
			'const guard = setTimeout(expire, DAY_MS, id); setTimeout(() => setTimeout(clearTimeout, 50, guard), 600_000);',
		])
			assert.deepEqual(await namesWith(code), [], code);
	});

	test('gets the warning in a scenario that waits for it', async () => {
		const waiting: Calls = (world) =>
			clientOf(world)
				.request()
				.then(() => world.sleep(60_000));
		const report = await run(waiting, [helper, [job, 'setTimeout(expire, 60_000, id);']]);
		assert.deepEqual(namesOf(report), [warning]);
	});
});

test('a generated workload crashes a job after its request, so a missing key shows', async () => {
	const warning = 'permits@1/print repeats a request';
	const faults = { faults: ['process.crash'] } as const;
	assert.ok((await seedsWith(warning, ['extend'], [[', headers }', ' }']], faults)) >= 4);
	assert.equal(await seedsWith(warning, ['extend'], [], faults), 0);
});

test('a subscriber must not add its row again for a state that a command repeats', async () => {
	const gradeTwice: Calls = async (world) => {
		const { id } = await clientOf(world).request();
		for (const _ of [1, 2]) await clientOf(world).grade({ id, score: 2 });
	};
	const alwaysAdding: readonly Edit[] = [
		['if (changes > 0) return;', ''],
		['where permit_id', 'where id'],
	];
	assert.deepEqual(namesOf(await run(gradeTwice)), []);
	assert.deepEqual(namesOf(await run(gradeTwice, alwaysAdding)), [
		'permits@1/grade counts the same change twice',
	]);
});

test('a generated workload lets a colleague try each command before its owner', async () => {
	const checkInExtend: readonly Edit[] = [
		['z.object({ state: z.string(),', 'z.object({ holder: z.string(), state: z.string(),'],
		['extend: ({ id }, { errors })', 'extend: ({ id }, { errors, principal })'],
		[
			'const permit = await find(t, id);',
			'const permit = await find(t, id); if (permit?.holder !== principal.subject) throw errors.notFound({});',
		],
	];
	const noticing: Edit[] = [
		['withdraw: ({ id }, { errors })', 'withdraw: ({ id }, { errors, principal })'],
		[
			"await setState(t, id, 'withdrawn');",
			"if ((await find(t, id)).holder !== principal.subject) null.crash; await setState(t, id, 'withdrawn');",
		],
	];
	const edits = [...checkInExtend, ...noticing];
	const crash = 'permits@1/withdraw threw TypeError';
	// By chance alone, a colleague withdraws a permit in 13 of them.
	assert.ok((await seedsWith(crash, ['grade', 'revoke'], edits, { seeds: 30 })) >= 19);
});
