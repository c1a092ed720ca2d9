import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { type Edit, edited } from '../edited.ts';
import { quiet } from '../quiet.ts';

const app = import.meta.resolve('./digests/app.ts');

function sendDigests(edits: readonly Edit[]) {
	return simulate(app, { ...quiet, replacements: edited(app, edits) }, async (world) => {
		world.always(
			'no digest is sent twice within an hour',
			'digests',
			`select * from sent as one, sent as other
			where one.topic = other.topic and one.id <> other.id and abs(one.at_ms - other.at_ms) < 3600000`,
		);
		await world.runWorkload();
	});
}

test('in an app without tenants, all generated callers share a `jobKey`', async () => {
	const { failures, warnings } = await sendDigests([]);
	assert.deepEqual([...failures, ...warnings], []);
});

test('a failure that guessed tenants may have caused says how to do without them', async () => {
	const messageWith = async (edit: Edit) =>
		(await sendDigests([edit])).failures[0]?.message ?? assert.fail('It is clean.');
	const remedy = /pass `principals` without one/;
	assert.match(await messageWith(['const Topic', 'const tenant = 1;\nconst Topic']), remedy);
	const reading = '({ tx, currentTenant }, own = () => currentTenant()) =>';
	assert.doesNotMatch(await messageWith(['({ tx }) =>', reading]), remedy);
});

async function tenantsWith(edits: readonly Edit[]): Promise<readonly unknown[]> {
	const options = { ...quiet, entries: 1, replacements: edited(app, edits) };
	const { script } = await simulate(app, options, (world) => world.runWorkload({ calls: 45 }));
	const principals = script?.calls.flatMap(({ principal }) => principal ?? []) ?? [];
	return [...new Set(principals.map(({ tenant }) => tenant))].sort();
}

const handler = 'request: ({ topic }) =>';

for (const [way, edit] of Object.entries<Edit>({
	'`currentTenant`': ['({ tx }) =>', '({ tx, currentTenant }) =>'],
	'a variable': [
		handler,
		'request: ({ topic }, call, user = call.principal, own = user?.tenant) =>',
	],
	'a module that it loads later': [
		handler,
		"request: ({ topic }, _, load = () => import('./app.ts')) =>",
	],
	'a module that it loads later by an alias': [
		handler,
		"request: ({ topic }, _, load = () => import('@app/org.ts')) =>",
	],
	'the line on which a comment ends': [
		handler,
		'/*\n */ request: ({ topic }, call, own = call.principal?.tenant) =>',
	],
	'the principal': [handler, 'request: ({ topic }, { principal: { tenant } = {} }) =>'],
})) {
	test(`the callers are in two tenants if the app gets one from ${way}`, async () => {
		assert.deepEqual(await tenantsWith([edit]), ['tenant-1', 'tenant-2']);
	});
}

test('a comment about tenants gives the callers none', async () => {
	for (const comment of [
		`// There is one tenant.\n${handler}`,
		`${handler} // for one tenant`,
		`${handler} /* for one tenant */`,
		`/*\nThere is no principal.tenant.\n*/ ${handler}`,
	])
		assert.deepEqual(await tenantsWith([[handler, comment]]), [undefined]);
});

test('nor does a package that it loads later, as the client of Prisma does, or an imported type', async () => {
	const loading = `request: ({ topic }, _: import('./app.ts').Call, load = () => [import('node:path'), import("zod")]) =>`;
	assert.deepEqual(await tenantsWith([[handler, loading]]), [undefined]);
});

test('nor does the tenant of a landlord, unless the app also reads that of its caller', async () => {
	const landlord: Edit = ['z.object({ topic:', 'z.object({ tenant: z.string().optional(), topic:'];
	assert.deepEqual(await tenantsWith([landlord]), [undefined]);
	const reading: Edit = [handler, 'request: ({ topic }, call, own = call.principal?.tenant) =>'];
	assert.deepEqual(await tenantsWith([landlord, reading]), ['tenant-1', 'tenant-2']);
	const helper = 'request: ({ topic }, _, own = (who: Principal) => who.tenant) =>';
	assert.deepEqual(await tenantsWith([landlord, [handler, helper]]), ['tenant-1', 'tenant-2']);
});

test('beside such a field, any use of the principal may read its tenant, except that of another property', async () => {
	const operator: Edit = ['z.object({ topic:', 'z.object({ tenant: z.string().optional(), topic:'];
	const using = (parameters: string) =>
		tenantsWith([operator, [handler, `request: ({ topic }, ${parameters}) =>`]]);
	for (const parameters of [
		'{ principal: user }, own = user?.tenant',
		'{ principal }, { tenant: own } = Object(principal)',
		'{ principal }, [, user] = [topic, principal, topic], own = user?.tenant',
	])
		assert.deepEqual(await using(parameters), ['tenant-1', 'tenant-2'], parameters);
	assert.deepEqual(await using('{ errors, principal }, name = principal?.subject'), [undefined]);
});
