// The projects of `flotilla new --orm`, on the packages of this checkout. `npm run soak -- orms` installs them.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { runBatch, simulate } from '@flotilla/simulator';
import { must } from '../../packaging/commands.ts';
import { noPeers } from './peer-packages.ts';
import { writeProject } from './template-projects.ts';

const projects = [await writeProject('drizzle'), await writeProject('kysely')];
const prisma = noPeers ? undefined : await writeProject('prisma');
if (prisma !== undefined) projects.push(prisma);

test('nothing is found in the project of each library', async () => {
	const files = projects.map((project) => new URL('src/app.sim.ts', project).href);
	// One thread, so that PGlite starts once.
	const { runs, findings } = await runBatch({ files, seeds: [1], jobs: 1, shrinkAttemptsMax: 0 });
	assert.deepEqual(
		findings.map(({ failure }) => failure.message),
		[],
	);
	assert.equal(runs, projects.length);
});

test('a story has the line of a statement that Prisma sends from a later tick', {
	skip: noPeers,
}, async () => {
	const app = new URL('src/app.ts', prisma).href;
	const original = 'const [left] =';
	const source = readFileSync(new URL(app), 'utf8').replace(
		original,
		`await db(t).card.deleteMany({ where: { card: '' } });
		await db(t).card.findUnique({ where: { card } });
		if (card) throw new RangeError('crash');
		${original}`,
	);
	const options = {
		seed: 1,
		faults: 'none',
		entries: 1,
		replacements: new Map([[app, source]]),
	} as const;
	const { stories } = await simulate(app, options, (world) => world.runWorkload({ calls: 10 }));
	const queries = Object.values(stories)
		.flat()
		.filter(({ text }) => /^select/i.test(text));
	assert.ok(queries.length > 0);
	for (const query of queries) assert.match(query.source?.code ?? '', /findUnique/);
});

// `npm run check` covers the other templates, which need no generated code.
test('the service on Prisma has no type errors', { skip: noPeers }, async () => {
	const tsc = fileURLToPath(new URL('../../../node_modules/.bin/tsc', import.meta.url));
	// The other files are those of every project, and would bring the sources of the simulator and the server.
	const config = {
		extends: './tsconfig.json',
		compilerOptions: {
			customConditions: ['flotilla-src'],
			lib: ['ES2025', 'ESNext.Collection', 'ESNext.Disposable'],
		},
		include: ['src/app.ts'],
	};
	writeFileSync(new URL('service.json', prisma), JSON.stringify(config));
	await must(`'${tsc}' -p service.json`, fileURLToPath(prisma as URL));
});
