import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

const read = (path: string): string => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
const readme = read('README.md');

test('the README is a front page of at most 900 words', () => {
	const { length } = readme.trim().split(/\s+/);
	assert.ok(length <= 900, `${length} words`);
});

test('its example is the command of the template', () => {
	const payOf = (text: string) =>
		/pay: \(.*?return left;/s.exec(text.replaceAll(/\t*\/\/.*\n/g, ''))?.[0];
	assert.equal(payOf(readme) ?? '', payOf(read('packages/cli/templates/app/src/app.ts')));
});

test('its benchmark has the numbers of the last published run', () => {
	const published = read('docs/reference/benchmarks.md')
		.split('\n')
		.map((line) => line.split('|').map((cell) => cell.trim()));
	for (const subject of ['Flotilla', 'NestJS', 'Moleculer']) {
		const rowOf = (third: string) =>
			published.find(
				([, name, variant, cell]) =>
					name === subject && /each.*PostgreSQL/.test(variant ?? '') && cell === third,
			) ?? [];
		const [customers, kills] = [rowOf('16'), rowOf('15')];
		const row = `| ${subject} | ${customers[4]} | ${kills[5]} | ${kills[7]} |`;
		assert.ok(readme.replaceAll('*', '').includes(row), row);
	}
});
