import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Edit } from '../../edited.ts';
import { type Calls, namesOf } from '../../scenarios.ts';
import { run } from './runs.ts';

type Idioms = Readonly<Record<string, readonly Edit[]>>;

export function acceptIdioms(calls: Calls, common: readonly Edit[], idioms: Idioms): void {
	for (const [idiom, edits] of Object.entries(idioms)) {
		test(`${idiom} is no problem`, async () =>
			assert.deepEqual(namesOf(await run(calls, [...common, ...edits])), []));
	}
}

export const before = (original: string, code: string): Edit => [original, `${code} ${original}`];
export const after = (original: string, code: string): Edit => [original, `${original} ${code}`];

/** The code that runs a statement, in which `:name` is a parameter. */
export const sql = (text: string): string =>
	`await t.run\`${text.replaceAll(/:([\w.]+)/g, (_, name) => `\${${name}}`)}\`;`;

export const migrating = (text: string): Edit => after("values ('ada', 100, null)", `; ${text}`);
