import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { type Edit, edited } from '../edited.ts';
import { quiet } from '../quiet.ts';
import { namesOf } from '../scenarios.ts';

const app = import.meta.resolve('./donations/app.ts');
const READ = 'z.object({ id: z.string() }).parse(await response.json()).id';
const CHECK = 'if (response.status === 402) return null;';

/** Runs a workload without a double. Returns its findings, and the responses that its calls have got. */
async function outcomeOf(...edits: readonly Edit[]) {
	const options = { ...quiet, entries: 1, replacements: edited(app, edits) };
	const report = await simulate(app, options, (world) => world.runWorkload({ calls: 30 }));
	const responses = new Set(report.script?.calls.map(({ response }) => response));
	return { findings: namesOf(report), responses: [...responses].sort() };
}

const complete = { findings: [], responses: ['declined', 'ok'] };

const readers: Readonly<Record<string, string>> = {
	'a schema with common names': READ,
	'a cast': '((await response.json()) as { data: { charge_id: string } }).data.charge_id',
	'a nested schema with formats': `z.object({
		charge: z.object({ handle: z.uuid(), kind: z.enum(['card', 'bank']), at: z.iso.datetime(), fees: z.array(z.int()) }),
	}).parse(await response.json()).charge.handle`,
	'a schema for its text':
		'z.object({ id: z.string() }).parse(JSON.parse(await response.text())).id',
};

for (const [name, reader] of Object.entries(readers)) {
	test(`a saga gets past a response that it reads with ${name}`, async () => {
		assert.deepEqual(await outcomeOf([READ, reader]), complete);
	});
}

const declines: Readonly<Record<string, string>> = {
	'any status': 'if (!response.ok) return null;',
	'a status in the body':
		"const body = await response.json(); return body.status === 'declined' ? null : body.id;",
	'a flag in the body': 'const body = await response.json(); return body.success ? body.id : null;',
};

for (const [name, check] of Object.entries(declines)) {
	test(`a server sometimes declines with ${name}`, async () => {
		assert.deepEqual(await outcomeOf([CHECK, check]), complete);
	});
}

test('a server stops declining if the app takes that for an error', async () => {
	assert.deepEqual(await outcomeOf([CHECK, '']), { findings: [], responses: ['ok'] });
});

test('a declined request reveals a missing compensation', async () => {
	const { findings } = await outcomeOf(['{ compensate: (_, t) => add(t, -1) }', '{}']);
	assert.deepEqual(findings, ['suspected missing compensation in donations@1/donate']);
});

test('a story says which responses were guessed', async () => {
	const resultsIn = async (hasDouble: boolean) => {
		const replacements = edited(app, [['{ compensate: (_, t) => add(t, -1) }', '{}']]);
		const { stories } = await simulate(app, { ...quiet, entries: 1, replacements }, (world) => {
			if (hasDouble) world.double('https://pay.example', () => new Response('', { status: 402 }));
			return world.runWorkload({ calls: 30 });
		});
		const requests = Object.values(stories)
			.flat()
			.filter(({ text }) => text.startsWith('sends'));
		return new Set(requests.map(({ result }) => result));
	};
	assert.deepEqual(await resultsIn(false), new Set(['402 (guessed)']));
	assert.deepEqual(await resultsIn(true), new Set(['402']));
});

test('a schema that no guess satisfies asks for a double', async () => {
	const { findings } = await outcomeOf([
		'id: z.string() }).parse',
		'id: z.string().startsWith("ch_") }).parse',
	]);
	assert.deepEqual(findings, ['https://pay.example needs a double']);
});

test('the coverage names a server whose responses were guessed, and none with a double', async () => {
	const guessesIn = async (hasDouble: boolean) => {
		const { coverage } = await simulate(app, quiet, (world) => {
			let charges = 0;
			const charge = () => Response.json({ id: `ch_${charges++}` });
			if (hasDouble) world.double('https://pay.example', charge);
			return world.runWorkload({ calls: 5 });
		});
		return coverage.filter(({ kind }) => kind === 'guess').map(({ name }) => name);
	};
	assert.deepEqual(await guessesIn(false), ['https://pay.example']);
	assert.deepEqual(await guessesIn(true), []);
});

test('a stored guess that does not fit the schema of a later call asks for a double, unlike a wrong value of the app', async () => {
	const auditing: readonly Edit[] = [
		['z.object({}) } } },', 'z.object({}) } } }, queries: { audit: {} },'],
		[
			'({ saga }) => ({',
			`({ saga, read }) => ({ queries: { audit: async () =>
				void (await read((t) => t.all(z.object({ id: z.uuid() }))\`select id from charges\`)) },`,
		],
	];
	assert.deepEqual((await outcomeOf(...auditing)).findings, ['https://pay.example needs a double']);
	const { findings } = await outcomeOf(
		...auditing,
		[
			'if (id === null) throw errors.declined({});',
			'if (guess === null) throw errors.declined({}); const id = commandId.slice(4);',
		],
		['const id = await s.step', 'const guess = await s.step'],
		['{ errors }', '{ errors, commandId }'],
	);
	assert.deepEqual(findings, ['donations@1/audit threw FLOTILLA_ROW_INVALID']);
});

test('the request of a step sometimes gets a 503, which a correct saga survives', async () => {
	const failuresOf = async (...edits: readonly Edit[]) => {
		const names = new Set<string>();
		for (let seed = 1; seed <= 6; seed++) {
			const options = { ...quiet, seed, replacements: edited(app, edits) };
			const report = await simulate(app, { ...options, faults: ['network.reset'] }, (world) => {
				world.always(
					'each charge is real',
					'donations',
					"select id from charges where id = 'none'",
				);
				return world.runWorkload({ calls: 10 });
			});
			for (const name of namesOf(report)) names.add(name);
		}
		return [...names];
	};
	assert.deepEqual(await failuresOf(), []);
	const swallowing: Edit = ["throw new Error('The payment provider has failed.')", "return 'none'"];
	assert.deepEqual(await failuresOf(swallowing), ['each charge is real']);
});

test('no fault aims at the request of a step with its own retry policy', async () => {
	const aimedAt = async (...edits: readonly Edit[]) => {
		const options = {
			...quiet,
			faults: ['network.reset'],
			replacements: edited(app, edits),
		} as const;
		const { faults } = await simulate(app, options, (world) => world.runWorkload({ calls: 30 }));
		return faults.filter(({ isAimed }) => isAimed).length;
	};
	assert.ok((await aimedAt()) > 0);
	const step = 'charge(idempotencyKey)';
	assert.equal(await aimedAt([`${step});`, `${step}, { retry: { maxAttempts: 1 } });`]), 0);
});
