import { Argument, type Command, Option } from 'commander';
import type { WorkloadName } from './workloads.ts';

const WORKLOADS: readonly WorkloadName[] = [
	'lin-kv',
	'txn-list-append',
	'broadcast',
	'unique-ids',
	'g-counter',
];

/** `flotilla maelstrom`: one node for Jepsen's Maelstrom. */
export function addMaelstrom(cli: Command): void {
	cli
		.command('maelstrom')
		.description("Run Raft or Paxos as a node for Jepsen's Maelstrom")
		.addArgument(new Argument('<WORKLOAD>', 'the workload of the test').choices(WORKLOADS))
		.addOption(
			new Option('--protocol <NAME>', 'the consensus protocol')
				.choices(['raft', 'paxos'])
				.default('raft'),
		)
		.addHelpText('after', EXAMPLES)
		.action(async (workload: WorkloadName, { protocol }: { protocol: 'raft' | 'paxos' }) => {
			const { serve } = await import('./serve.ts');
			await serve(workload, protocol);
		});
}

const EXAMPLES = `
Examples:
  flotilla maelstrom lin-kv
  flotilla maelstrom txn-list-append --protocol paxos

Exit codes: 0 the input has ended, 2 it could not run`;
