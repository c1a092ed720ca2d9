import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { type Report, simulate } from '@flotilla/simulator';
import { quiet } from '../../quiet.ts';
import { type Calls, namesOf } from '../../scenarios.ts';

const app = import.meta.resolve('./app.ts');

type Bodies = Partial<Record<'change' | 'review' | 'credit' | 'book', string>>;

/** Runs the app with code as the bodies of its commands. */
export function run(calls: Calls, bodies: Bodies): Promise<Report> {
	let source = readFileSync(new URL(app), 'utf8');
	for (const [name, body] of Object.entries(bodies)) {
		const handler = `async ({ id, amount, lines }, { errors }) => {
			const { tx, saga, lock, call } = environment;
			${body}
		}`;
		source = source.replace(`${name}: () => {}`, `${name}: ${handler}`);
	}
	const replacements = new Map([[app, source]]);
	return simulate(app, { ...quiet, entries: 1, replacements }, async (world) => {
		await calls(world);
		// The workload switches the checks on, and `entries` records the calls before it.
		await world.runWorkload({ calls: 1, exclude: ['cards.get'] });
	});
}

interface Cases {
	readonly warning: string;
	/** Whether it fails the run. */
	readonly isCertain?: boolean;
	/** Matches the message of the warning. */
	readonly lines: RegExp;
	readonly bugs: Readonly<Record<string, string>>;
	readonly idioms: Readonly<Record<string, string>>;
}

export function testCases(
	runWith: (code: string) => Promise<Report>,
	{ warning, isCertain, lines, bugs, idioms }: Cases,
): void {
	for (const [bug, code] of Object.entries(bugs)) {
		test(`${bug} ${isCertain ? 'fails the run' : 'gets a warning'}`, async () => {
			const report = await runWith(code);
			assert.deepEqual(namesOf(report), [warning]);
			assert.match(report[isCertain ? 'failures' : 'warnings'][0]?.message ?? '', lines);
		});
	}
	for (const [idiom, code] of Object.entries(idioms))
		test(`${idiom} is no problem`, async () => assert.deepEqual(namesOf(await runWith(code)), []));
}

export const inTx = (code: string): string => `return tx(async (t) => {\n${code}\n});`;
