// With UPDATE_MATRIX=1, this file writes its results into the page instead of comparing them.
// Without that or `--full`, each way to run is tried on each engine either with or without a mesh.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { skip } from '../../faults/backup/testing-places.ts';
import { type Cell, tryCell, tryDeploy } from './testing-cell.ts';
import { features } from './testing-features.ts';
import { type Engine, ways } from './testing-ways.ts';

const PAGE = new URL('../../../docs/reference/running.md', import.meta.url);
const engines: readonly Engine[] = ['SQLite', 'replicated', 'PostgreSQL'];
const cells: readonly Cell[] = [false, true].flatMap((isInMesh) =>
	engines.map((engine) => ({ engine, isInMesh })),
);
const titleOf = ({ engine, isInMesh }: Cell): string => (isInMesh ? `${engine}, mesh` : engine);

const isFull = (process.env.FLOTILLA_FULL ?? process.env.UPDATE_MATRIX) !== undefined;
const page = readFileSync(PAGE, 'utf8');
const part = /(?<=<!-- results of tests\/topologies\/matrix -->\n\n)[\s\S]*?(?=\n\n<!-- end -->)/;
const published = part.exec(page)?.[0] ?? '';

/** Returns the reason of a rejection that the page gives for a cell. */
function publishedReason(title: string, cell: Cell): string | undefined {
	const lines = published.split('\n');
	const row = lines.find((line) => line.startsWith(`| ${title} |`))?.split(' | ');
	const number = /\d+/.exec(row?.[cells.indexOf(cell) + 1] ?? '')?.[0];
	return lines.find((line) => line.startsWith(`${number}. `))?.replace(/^\d+\. /, '');
}

/** The rows of the table. `reasonOf` has the reason of each rejected cell. */
const rows: { title: string; success: string; reasonOf: Map<Cell, string | undefined> }[] = [];

/** Tests the cells of a row, and takes the others from the page. `attempt` returns the reason of a rejection. */
function testRow(
	title: string,
	success: string,
	tried: readonly Cell[],
	attempt: (cell: Cell) => Promise<string | undefined>,
): void {
	const reasonOf = new Map(cells.map((cell) => [cell, publishedReason(title, cell)]));
	rows.push({ title, success, reasonOf });
	for (const cell of tried) {
		test(`${title} on ${titleOf(cell)} works, or is rejected at the start`, { skip }, async () => {
			const reason = await attempt(cell);
			reasonOf.set(cell, reason?.trim().replace(/^(?:error: )?(?:FLOTILLA_\w+: )?/, ''));
		});
	}
}

for (const [index, [title, wayOn]] of Object.entries(ways).entries()) {
	// Every other cell, like the squares of a chessboard.
	const tried = cells.filter((_, column) => isFull || (index + column) % 2 === 0);
	testRow(title, 'works', tried, (cell) => tryCell(wayOn(cell.engine), cell));
}

for (const target of ['kubernetes', 'compose', 'systemd'] as const) {
	testRow(`\`deploy ${target}\``, 'generated', cells, (cell) => tryDeploy(target, cell));
}

test('the reference shows these results', { skip }, () => {
	const head = ['way to run', ...cells.map(titleOf)];
	const reasons = [...new Set(rows.flatMap(({ reasonOf }) => [...reasonOf.values()]))].filter(
		(reason) => reason !== undefined,
	);
	const body = rows.map(({ title, success, reasonOf }) => [
		title,
		...[...reasonOf.values()].map((reason) =>
			reason === undefined ? success : `rejected (${reasons.indexOf(reason) + 1})`,
		),
	]);
	const results = [
		[head, head.map(() => '---'), ...body].map((row) => `| ${row.join(' | ')} |`).join('\n'),
		`"Works" means that real processes passed a check of each of these: ${Object.keys(features).join(', ')}.`,
		reasons.map((reason, index) => `${index + 1}. ${reason}`).join('\n'),
	].join('\n\n');
	if (process.env.UPDATE_MATRIX)
		writeFileSync(
			PAGE,
			page.replace(part, () => results),
		);
	else assert.equal(results, published);
});
