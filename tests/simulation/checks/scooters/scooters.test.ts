// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these strings are source code
// Model-written bugs, each beside the correct code that it resembles.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { namesOf } from '../../scenarios.ts';
import { Maps, Scooters } from './app.ts';

type Calls = (world: World) => Promise<unknown>;

const app = import.meta.resolve('./app.ts');
const scooter = { id: 's-1' };
const CITY = 'https://city.example';
const exclude = ['add', 'inspect', 'scrap', 'move'].map((name) => `scooters.${name}`);

const as = (subject: string) => ({
	principal: { subject, issuer: 'test', scopes: ['user', 'clerk'] },
});

/** The brief workload switches on the checks, the guessed doubles and the aimed faults. */
async function namesAfter(calls: Calls, edits: readonly Edit[] = []) {
	const options = { ...quiet, settleMs: 10_000, replacements: edited(app, edits) };
	const report = await simulate(app, options, async (world) => {
		await world.runWorkload({ calls: 1, exclude: [...exclude, 'maps.correct'] });
		await calls(world);
		await world.sleep(6_000);
	});
	return namesOf(report);
}

const addAndScrap: Calls = async (world) => {
	await world.client(Scooters, as('ada')).add(scooter);
	await world.client(Scooters, as('ada')).scrap(scooter);
};

describe('an event from a machine whose clock is behind', () => {
	const moveLater =
		(version: number): Calls =>
		async (world) => {
			world.faults.jumpClock('scooters-1', -60_000);
			await world.client(Maps, as('ada')).correct({ ...scooter, place: 'quay', version: 1 });
			await world.client(Scooters, as('ada')).move({ ...scooter, place: 'park', version });
		};
	const guard = 'known.version >= version';
	const condition = '${emittedAtMs} where id = ${id}';
	const bugs: Readonly<Record<string, Edit>> = {
		'in code': [guard, 'known.seenAt >= emittedAtMs'],
		'in code, as dates': [guard, 'new Date(emittedAtMs) < new Date(known.seenAt)'],
		'in code, through a variable': [
			`if (known === undefined || ${guard})`,
			'const last = Number(known.seenAt); if (last >= emittedAtMs)',
		],
		'in a condition': [condition, `${condition} and seen_at < \${emittedAtMs}`],
		'in an upsert': [
			`update positions set place = \${place}, version = \${version}, seen_at = ${condition}`,
			`insert into positions (id, place, version, seen_at) values (\${id}, \${place}, \${version}, \${emittedAtMs})
			on conflict (id) do update set place = excluded.place, seen_at = excluded.seen_at where positions.seen_at < excluded.seen_at`,
		],
	};
	for (const [name, bug] of Object.entries(bugs)) {
		test(`is dropped by a comparison of times ${name}`, async () => {
			assert.deepEqual(await namesAfter(moveLater(2), [bug]), [
				'maps on scooters@1/moved orders changes by wall clocks',
			]);
		});
	}

	test('may be dropped for its version', async () => {
		assert.deepEqual(await namesAfter(moveLater(1)), []);
	});

	test('may be dropped for the age of a row', async () => {
		assert.deepEqual(
			await namesAfter(moveLater(2), [[guard, 'known.seenAt > emittedAtMs - 900_000']]),
			[],
		);
	});

	test('may be throttled', async () => {
		const inCode: Edit = [
			`if (known === undefined || ${guard})`,
			'const cutoff = emittedAtMs - 900_000; if (known.seenAt > cutoff)',
		];
		const inSql: Edit = [condition, `${condition} and seen_at < \${emittedAtMs - 900_000}`];
		assert.deepEqual(await namesAfter(moveLater(2), [inCode]), []);
		assert.deepEqual(await namesAfter(moveLater(2), [inSql]), []);
	});

	test('may leave the greatest time as it is', async () => {
		const onlyTime: Edit = ['set place = ${place}, version = ${version},', 'set'];
		assert.deepEqual(
			await namesAfter(moveLater(2), [onlyTime, bugs['in a condition'] as Edit]),
			[],
		);
	});

	test('is rightly dropped if it has happened first', async () => {
		const correctLater: Calls = async (world) => {
			world.faults.jumpClock('scooters-1', -60_000);
			const cut = world.faults.partition(['scooters-1'], ['maps-1']);
			await world.client(Scooters, as('ada')).move({ ...scooter, place: 'park', version: 2 });
			await world.client(Maps, as('ada')).correct({ ...scooter, place: 'quay', version: 1 });
			cut.rejoin();
		};
		assert.deepEqual(await namesAfter(correctLater, [bugs['in code'] as Edit]), []);
	});
});

describe('a request of a job that fails', () => {
	const lost = ['scooters@1/deregister ignores a failed request'];
	const check = "throw new Error('The city has not deregistered the scooter.')";
	const failingOnce: Calls = (world) => {
		const statuses = [503];
		world.double(CITY, () => new Response(null, { status: statuses.pop() ?? 204 }));
		return addAndScrap(world);
	};

	test('is retried if the job throws', async () => {
		assert.deepEqual(await namesAfter(failingOnce), []);
	});

	test('is lost if the job only logs its status', async () => {
		assert.deepEqual(await namesAfter(failingOnce, [[check, "env.log.warn('failed')"]]), lost);
	});

	test('is not lost if the job stores that', async () => {
		const storing =
			"await tx((t) => t.run`insert into scooter_history values (${id}, 'failed', 'job')`)";
		assert.deepEqual(await namesAfter(failingOnce, [[check, storing]]), []);
	});

	test('is lost if the job stores the same as after a success', async () => {
		const twoScooters: Calls = async (world) => {
			await failingOnce(world);
			await world.client(Scooters, as('ada')).add({ id: 's-2' });
			await world.client(Scooters, as('ada')).scrap({ id: 's-2' });
		};
		const storing = (action: string): Edit => [
			`if (!response.ok) ${check}`,
			`await tx((t) => t.run\`insert into scooter_history values (\${id}, \${${action}}, 'job')\`)`,
		];
		assert.deepEqual(await namesAfter(twoScooters, [storing("'sent'")]), lost);
		assert.deepEqual(
			await namesAfter(twoScooters, [storing("response.ok ? 'sent' : 'failed'")]),
			[],
		);
	});

	test('explains an error that the job throws after a transaction', async () => {
		const later: Edit = [
			check,
			`{ await read((t) => t.all(Id)\`select id from scooters\`); ${check} }`,
		];
		assert.deepEqual(await namesAfter(failingOnce, [later]), []);
	});

	const ignoring: Readonly<Record<string, Edit>> = {
		'at a request of': ["'DELETE' })", "'DELETE' }).catch(() => ({ ok: true }))"],
		'behind a proxy for': [`if (!response.ok) ${check}`, ''],
	};
	for (const [place, bug] of Object.entries(ignoring)) {
		test(`is caused by a generated workload, ${place} the job`, async () => {
			const only = [`network.reset/${place} scooters@1/deregister#0`];
			const namesWith = async (...edits: readonly Edit[]) => {
				const replacements = edited(app, edits);
				const options = { ...quiet, faults: ['network.reset'], only, replacements };
				const report = await simulate(app, options, (world) =>
					world.runWorkload({ calls: 30, exclude: ['scooters.move'] }),
				);
				assert.deepEqual(
					report.faults.map(({ id }) => id),
					only,
				);
				// Among many faults, a story marks only those that name one of its machines.
				assert.match(report.faults[0]?.text ?? '', /scooters-1/);
				return namesOf(report);
			};
			assert.deepEqual(await namesWith(), []);
			assert.deepEqual(await namesWith(bug), lost);
		});
	}
});

describe('a crash after a guessed response', () => {
	const crashingAfter = (code: string): Edit => [
		'if (!response.ok)',
		`${code}; null.crash; if (!response.ok)`,
	];

	test('is a crash if only its success was read', async () => {
		const [first] = await namesAfter(addAndScrap, [crashingAfter('response.ok')]);
		assert.equal(first, 'scooters@1/deregister threw TypeError');
	});

	test('may be due to the guess if its request only asks', async () => {
		const asking: Edit = ["'DELETE'", "'HEAD'"];
		assert.deepEqual(await namesAfter(addAndScrap, [asking, crashingAfter('response.ok')]), [
			`${CITY} needs a double`,
		]);
	});

	test('is a crash in a later job, to which a status cannot have passed a guess', async () => {
		const later = (use: string): readonly Edit[] => [
			[
				'if (!response.ok)',
				`${use}; await tx((t) => t.enqueue.self.expire({ id: 'none' })); if (!response.ok)`,
			],
			['const { changes } =', "if (id === 'none') null.crash; const { changes } ="],
		];
		const [first] = await namesAfter(addAndScrap, later('response.status === 402'));
		assert.equal(first, 'scooters@1/expire threw TypeError');
		for (const use of ['await response.json()', 'response.status === 204', 'response.status'])
			assert.deepEqual(await namesAfter(addAndScrap, later(use)), [`${CITY} needs a double`], use);
	});

	for (const use of ['await response.json()', 'response.status', 'response.headers']) {
		test(`may be due to the guess after ${use}`, async () => {
			assert.deepEqual(await namesAfter(addAndScrap, [crashingAfter(use)]), [
				`${CITY} needs a double`,
			]);
		});
	}
});

test('a command that only sends a request is an effect after a commit', async () => {
	const calling: Edit = [
		't.enqueue.self.deregister({ id });\n\t\t\t\t});',
		'}); await env.call.self.deregister({ id });',
	];
	assert.deepEqual(await namesAfter(addAndScrap, [calling]), [
		'scooters@1/scrap has an effect after its commit',
	]);
});
