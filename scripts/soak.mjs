// `npm run soak -- [PART] [options]`: the tests that are too long for CI.
import { runCommand } from './run-command.mjs';

const sim = 'packages/flotilla/bin/flotilla.js sim';

/** The arguments of Node for each command of a part. */
const parts = {
	tests: ['scripts/engines.mjs go -- node --run test:all -- --full'],
	cores: [
		`${sim} --cores raft --random --seeds 10000`,
		`${sim} --cores paxos --random --seeds 10000`,
		`${sim} --cores pbft --random --seeds 2000`,
	],
	replicated: ['tests/topologies/calls/replicated.long.test.ts --services'],
	simulations: [`${sim} . --random --seeds 2000`],
	states: ['tests/soak/states.ts'],
	benchmarks: ['scripts/engines.mjs postgres pgbouncer -- node benchmarks/src/main.ts all --smoke'],
	blind: ['tests/blind/main.ts'],
	generated: ['packages/cli/templates/app', 'examples/plain-shop', 'examples/shop/app'].map(
		(project) => `${sim} ${project}/src/app.ts --seeds 200 --strict`,
	),
	postgres: ['shop', 'checkout', 'receipts', 'wallets'].map(
		(name) => `${sim} examples/shop/app/src/${name}.sim.ts --engine postgres --random --seeds 10`,
	),
	sharing: [
		'scripts/engines.mjs postgres -- env FLOTILLA_SEED=random node scripts/test.mjs --full tests/features/databases/sharing/differential tests/features/databases/sql/',
	],
	orms: ['tests/soak/orms.ts'],
	release: [
		'scripts/engines.mjs buildah release-tools -- node tests/packaging/release/rehearsal.ts',
	],
	everything: ['scripts/engines.mjs postgres -- node tests/soak/everything.ts'],
};

const [part, ...options] = process.argv.slice(2);
if (part !== undefined && !Object.hasOwn(parts, part)) {
	console.error(`There is no part '${part}'. The parts are: ${Object.keys(parts).join(', ')}.`);
	process.exit(2);
}
const names =
	part === undefined
		? ['tests', 'cores', 'sharing', 'replicated', 'simulations', 'states', 'benchmarks', 'orms']
		: [part];
for (const command of names.flatMap((name) => parts[name])) {
	const code = await runCommand(['node', ...command.split(' '), ...options]);
	if (code !== 0) process.exit(code);
}
