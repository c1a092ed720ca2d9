import { collected, parseDuration, parseList, wholeNumber } from '@flotilla/server/cli';
import { type Command, Option } from 'commander';
import type { SimArguments } from './request.ts';

const SEEDS_MAX = 10_000_000;
const JOBS_MAX = 64;
const ATTEMPTS_MAX = 100_000;

/** `flotilla sim`: runs simulations over many seeds. */
export function addSim(cli: Command): void {
	cli
		.command('sim')
		.description('Find bugs by simulating network, machine, disk and clock failures')
		.argument('[PATH]', 'a project, a *.sim.ts file, the module of an app, or a saved finding', '.')
		.option('--seeds <N>', 'the number of seeds (default: 20)', wholeNumber(1, SEEDS_MAX))
		.option('--seed <S>', 'the first seed; without --seeds, the only one', wholeNumber(0, 2 ** 52))
		.addOption(new Option('--random', 'start with a random seed').conflicts('seed'))
		.option('--simulation <NAME>', 'only this simulation; repeatable', collected)
		.option(
			'--faults <NAMES>',
			'only these faults: all, none, or names such as network.*,process.crash',
			parseList,
		)
		.addOption(
			new Option('--only <IDS>', 'with --seed: only the faults with these ids strike, or none')
				.argParser(parseList)
				.conflicts(['cores', 'demo']),
		)
		.option(
			'--for <DURATION>',
			'how long to inject faults, in virtual time, such as 30s',
			parseDuration,
		)
		.addOption(
			new Option('--engine <NAME>', 'the database of services with portable SQL; sqlite by default')
				.choices(['sqlite', 'postgres'])
				.conflicts(['cores', 'demo']),
		)
		.option(
			'--jobs <J>',
			'concurrent runs (default: one for each core, at most 8)',
			wholeNumber(1, JOBS_MAX),
		)
		.option(
			'--shrink-attempts <N>',
			'the maximum number of runs to shrink a finding (default: 150, or 18 for generated calls)',
			wholeNumber(0, ATTEMPTS_MAX),
		)
		.option(
			'--rollout <VERSIONS...>',
			'OLD NEW, two directories or modules: roll out and roll back during each run',
		)
		.addOption(
			new Option(
				'--from <SNAPSHOT>',
				'start each run with the data, the waiting work and the time of a backup',
			).conflicts(['cores', 'demo']),
		)
		.option('--focus <NAME>', 'steer every run towards an operation, an error, a step or a state')
		.option(
			'--strict',
			'look for warnings in your own scenarios too, and exit with 1 after one, if no operation succeeds, or if a saved finding has lost its simulation',
		)
		.option('--no-save', 'do not save findings')
		.option('--trace', 'print all events of one run')
		.option('--json', 'print one JSON object per run, then a summary')
		.addOption(
			new Option('--cores <PROTOCOL>', 'simulate a consensus protocol alone, without services')
				.choices(['raft', 'paxos', 'pbft'])
				.conflicts(['simulation', 'faults', 'for', 'jobs', 'shrinkAttempts', 'rollout', 'focus']),
		)
		.addOption(
			new Option('--demo <NAME>', 'show both sides of a partition at each consistency level')
				.choices(['cap'])
				.conflicts([
					'cores',
					'simulation',
					'faults',
					'for',
					'jobs',
					'shrinkAttempts',
					'seeds',
					'random',
					'rollout',
					'trace',
				]),
		)
		.addOption(
			new Option(
				'--svg',
				'with --cores or --demo: print a diagram of the finding or run',
			).conflicts(['trace', 'json']),
		)
		.addHelpText('after', EXAMPLES)
		.action(async (path: string, options: SimArguments) => {
			const { runSim } = await import('./run.ts');
			process.exitCode = await runSim(path, options);
		});
}

const EXAMPLES = `
Without a *.sim.ts file, or with the module of the app, it generates calls from the contracts.

Examples:
  flotilla sim src/app.ts
  flotilla sim --engine postgres
  flotilla sim examples/shop --seeds 200
  flotilla sim shop.sim.ts --random --seeds 1000 --faults network.*,process.crash --for 2m
  flotilla sim shop.sim.ts --seed 42 --trace
  flotilla sim regressions/stock-is-never-negative-42-1c9f0e.json --trace
  flotilla sim --rollout .flotilla/old .
  flotilla sim --from shop.snapshot --rollout .flotilla/old .
  flotilla sim --demo cap
  flotilla sim --cores raft --random --seeds 1000
  flotilla sim --cores paxos --seed 1 --svg > paxos.svg

Exit codes: 0 nothing found, 1 findings, 2 it could not run, 130 stopped by Ctrl-C`;
