// `npm test` and, with --all, the part of `npm run test:all` that runs beside real engines.
//
//   npm test                       the quick tests; testing/plan.mjs defines the tiers
//   npm test -- command retry      only files whose path has one of these words
//   npm test -- --watch command    the same, and again after every change
//   npm test -- --watch            after every change, the quick tests in the directory of the changed file
//   npm test -- --all command      also the long files
//   npm run test:all -- --rest     the files that `npm test` leaves out, except the heavy ones
//   npm run test:all -- --heavy    those; testing/heavy.mjs lists them
//
//   --full      runs searches and repetitions at their full size; tests read it as FLOTILLA_FULL
//   --list      prints the files instead of running them
//   --jobs=N    runs N processes at a time; by default one for each core, and two more while cores are idle
//   --record    saves the durations of slow files, so that later runs start them first
//
// Other flags go to node --test, as in --test-name-pattern=backoff.
// The last line of a run is always `N passed, N failed, N skipped`.
import { constants } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { useCompileCache } from './testing/compile-cache.mjs';
import { findTests, select, tierOf } from './testing/plan.mjs';
import { runTests } from './testing/run-tests.mjs';
import { changesIn } from './testing/watch.mjs';

const OWN_FLAG = /^--(?:all|rest|heavy|full|watch|list|record|jobs=[1-9]\d*)$/;

const root = fileURLToPath(new URL('..', import.meta.url));
const args = process.argv.slice(2);
const words = args.filter((arg) => !arg.startsWith('--'));
const [all, rest, heavy] = ['--all', '--rest', '--heavy'].map((flag) => args.includes(flag));
const selection = { all, rest, heavy, words };
const jobs = args.map((arg) => /^--jobs=([1-9]\d*)$/.exec(arg)?.[1]).find(Boolean);
const options = {
	root,
	flags: args.filter((arg) => arg.startsWith('--') && !OWN_FLAG.test(arg)),
	jobs: jobs && Number(jobs),
	record: args.includes('--record'),
	verbose: words.length > 0,
};

if (args.includes('--full')) process.env.FLOTILLA_FULL = '1';
useCompileCache(join(root, 'node_modules/.cache/flotilla-compile'));

// Exits normally, so that the running jobs are stopped and their files removed.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
	process.once(signal, () => process.exit(128 + constants.signals[signal]));
}

const runSelected = () => runTests(select(findTests(root), selection), options);

function runBeside(changed) {
	const directories = changed.map(dirname);
	const isBeside = (path) => tierOf(path) === 'quick' && directories.includes(dirname(path));
	return runTests({ files: findTests(root).filter(isBeside), leftOut: [] }, options);
}

if (args.includes('--list')) {
	console.log(select(findTests(root), selection).files.join('\n'));
} else if (args.includes('--watch')) {
	const changes = changesIn(root);
	if (words.length > 0) await runSelected();
	for (;;) {
		console.log('\nWatching for changes. Ctrl-C stops.');
		const changed = await changes.next();
		console.log(`\nChanged: ${changed.join(', ')}`);
		await (words.length > 0 ? runSelected() : runBeside(changed));
	}
} else {
	process.exitCode = (await runSelected()) ? 0 : 1;
}
