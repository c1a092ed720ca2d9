// Runs the app with pieces of its source replaced.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type Report, type SimulateOptions, simulate } from '@flotilla/simulator';
import type { Edit } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import type { Calls } from '../../scenarios.ts';
import { Passes } from './contracts.ts';

type Operation = Exclude<keyof typeof Passes.definition.commands, 'ping' | 'remind'> | 'get';

const app = import.meta.resolve('./app.ts');
const files = [app, import.meta.resolve('./contracts.ts'), import.meta.resolve('./templates.ts')];
export const exclude: string[] = ['get', 'issue', 'pay', 'takeOver'].map(
	(name) => `passes.${name}`,
);

function sourcesAfter(edits: readonly Edit[]): ReadonlyMap<string, string> {
	const sources = new Map(files.map((url) => [url, readFileSync(new URL(url), 'utf8')]));
	for (const [original, replacement] of edits) {
		const count = [...sources.values()].join().split(original).length - 1;
		assert.equal(count, 1, `The app has '${original}' once.`);
		for (const [url, source] of sources) sources.set(url, source.replace(original, replacement));
	}
	return sources;
}

export const briefWorkload: Calls = (world) => world.runWorkload({ calls: 1, exclude });

export function run(
	calls: Calls,
	edits: readonly Edit[] = [],
	more: Partial<SimulateOptions> = {},
): Promise<Report> {
	const replacements = sourcesAfter(edits);
	const options = { ...quiet, entries: 1, settleMs: 3_000 } as const;
	return simulate(app, { ...options, replacements, ...more }, async (world) => {
		await calls(world);
		// The workload switches the checks on.
		await briefWorkload(world);
	});
}

/** Calls operations one after another, by default as `ada` about `p-1`. */
export function calling(
	...calls: readonly (Operation | readonly [Operation, string, string?])[]
): Calls {
	return async (world) => {
		for (const call of calls) {
			const [name, subject = 'ada', id = 'p-1'] = typeof call === 'string' ? [call] : call;
			const principal = { subject, issuer: 'test', scopes: ['guest', 'clerk'] };
			await world.client(Passes, { principal }).try[name]({ id });
		}
	};
}

export const twoLockers: Calls = calling('rentLocker', ['rentLocker', 'ada', 'p-2']);

export const bugs = {
	secondRefund: [" || pass.state === 'returned'", ''],
	secondCount: ['if (changes === 0) return;', ''],
	keptFee: [', { compensate: (_, t) => charge(t, -5) }', ''],
} as const satisfies Record<string, Edit>;
