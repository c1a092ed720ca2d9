// The projects of `flotilla new --orm`, on the packages of this checkout. `npm run soak -- orms` installs them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { runBatch } from '@flotilla/simulator';
import { must } from '../packages/commands.ts';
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

// `npm run check` covers the other templates, which need no generated code.
test('the project of Prisma has no type errors', { skip: noPeers }, async () => {
	const tsc = fileURLToPath(new URL('../../node_modules/.bin/tsc', import.meta.url));
	const ofCheckout = '--customConditions flotilla-src --lib ES2025,ESNext.Disposable';
	await must(`'${tsc}' ${ofCheckout}`, fileURLToPath(prisma as URL));
});
