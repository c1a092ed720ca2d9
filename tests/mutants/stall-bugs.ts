import type { Mutant } from './mutant.ts';

const attempts = 'packages/flotilla/src/call/until-response.ts';

/** Bugs in the way around a stalled instance, and back to one that has recovered. */
export const stallBugs: readonly Mutant[] = [
	{
		name: 'a slow handler counts as a stall',
		story:
			'An instance that owes a response and sends nothing is frozen. A ping would not show more.',
		file: 'packages/flotilla/src/transport/stall-watch.ts',
		changes: [['if (this.#silentChecks++ === 0) this.#ping();', 'this.#silentChecks++;']],
		simulations: ['a slow command runs once'],
	},
	{
		name: 'the attempt that lost continues',
		story: 'A command may run twice if it is idempotent, so a late attempt does no harm.',
		file: 'packages/flotilla/src/call/attempt.ts',
		changes: [['		this.#request?.abandon();\n', '']],
		simulations: ['an instance that wakes up does not undo a later command'],
	},
	{
		name: 'the error of a second attempt speaks for the first',
		story: 'The first response wins, and an error is a response.',
		file: attempts,
		changes: [
			["if (command !== undefined) return error.effect === 'done';", 'if (command) return true;'],
		],
		simulations: ['a command that a stalled instance holds may have taken effect'],
	},
	{
		name: 'an instance is probed as rarely as an external system',
		story: 'The longer an instance has failed, the longer it will keep failing.',
		file: 'packages/flotilla/src/transport/discovery/target.ts',
		changes: [['new CircuitBreaker(transportLimits.breakerOpenMinMs)', 'new CircuitBreaker()']],
		simulations: ['calls succeed soon after a database was unavailable for a minute'],
	},
];
