// With UPDATE_MATRIX=1, this file writes its results into the page instead of comparing them.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { skip } from '../backup/testing-places.ts';
import { type Cell, tryCell, tryDeploy } from './testing-cell.ts';
import { features } from './testing-features.ts';
import { type Engine, ways } from './testing-ways.ts';

const PAGE = new URL('../../docs/reference/running.md', import.meta.url);
const engines: readonly Engine[] = ['SQLite', 'replicated', 'PostgreSQL'];
const cells: readonly Cell[] = [false, true].flatMap((isInMesh) =>
	engines.map((engine) => ({ engine, isInMesh })),
);
const titleOf = ({ engine, isInMesh }: Cell): string => (isInMesh ? `${engine}, mesh` : engine);

const rows: string[][] = [];
const reasons: string[] = [];

/** Tests each cell of a row. `attempt` returns the reason of a rejection. */
function testRow(
	title: string,
	success: string,
	attempt: (cell: Cell) => Promise<string | undefined>,
): void {
	const row = [title];
	rows.push(row);
	for (const cell of cells) {
		test(`${title} on ${titleOf(cell)} works, or is rejected at the start`, { skip }, async () => {
			const reason = (await attempt(cell))?.trim().replace(/^(?:error: )?(?:FLOTILLA_\w+: )?/, '');
			if (reason !== undefined && !reasons.includes(reason)) reasons.push(reason);
			row.push(reason === undefined ? success : `rejected (${reasons.indexOf(reason) + 1})`);
		});
	}
}

for (const [title, wayOn] of Object.entries(ways)) {
	testRow(title, 'works', (cell) => tryCell(wayOn(cell.engine), cell));
}

for (const target of ['kubernetes', 'compose', 'systemd'] as const) {
	testRow(`\`deploy ${target}\``, 'generated', (cell) => tryDeploy(target, cell));
}

test('the reference shows these results', { skip }, () => {
	const head = ['way to run', ...cells.map(titleOf)];
	const results = [
		[head, head.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n'),
		`"Works" means that real processes passed a check of each of these: ${Object.keys(features).join(', ')}.`,
		reasons.map((reason, index) => `${index + 1}. ${reason}`).join('\n'),
	].join('\n\n');
	const page = readFileSync(PAGE, 'utf8');
	const part = /(?<=<!-- results of tests\/matrix -->\n\n)[\s\S]*?(?=\n\n<!-- end -->)/;
	if (process.env.UPDATE_MATRIX)
		writeFileSync(
			PAGE,
			page.replace(part, () => results),
		);
	else assert.equal(results, part.exec(page)?.[0]);
});
