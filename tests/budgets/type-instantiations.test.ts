import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { appOf } from './generated-app.ts';

const root = join(import.meta.dirname, '..', '..');
const operationsPerService = 5;

test('an operation costs the compiler at most 670 type instantiations', () => {
	// The difference between two sizes excludes the cost of the libraries.
	const small = instantiationsOf(20);
	const large = instantiationsOf(120);
	const perOperation = (large - small) / ((120 - 20) * operationsPerService);
	console.log(`type instantiations per operation: ${Math.round(perOperation)}`);
	assert.ok(perOperation > 50, 'the measurement does not see the operations');
	assert.ok(perOperation <= 670, `${perOperation} instantiations per operation`);
});

/** Counts the type instantiations for an app with this many services, each calling the next. */
function instantiationsOf(services: number): number {
	const parent = join(root, 'node_modules', '.flotilla-type-budget');
	mkdirSync(parent, { recursive: true });
	const directory = mkdtempSync(join(parent, 'app-'));
	try {
		writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
		for (const [name, text] of appOf(services)) writeFileSync(join(directory, name), text);
		writeFileSync(
			join(directory, 'tsconfig.json'),
			JSON.stringify({
				extends: join(root, 'tsconfig.base.json'),
				compilerOptions: {
					composite: false,
					declarationMap: false,
					noEmit: true,
					types: ['node'],
					allowImportingTsExtensions: true,
				},
				include: ['*.ts'],
			}),
		);
		const tsc = join(root, 'node_modules', '.bin', 'tsc');
		// Several checkers repeat each other's work, by an amount that depends on how the files are divided among them.
		const options = ['-p', directory, '--extendedDiagnostics', '--checkers', '1'];
		const output = execFileSync(tsc, options, { encoding: 'utf8' });
		const count = /Instantiations:\s+(\d+)/.exec(output)?.[1];
		assert.ok(count, `the compiler printed no count:\n${output}`);
		return Number(count);
	} finally {
		rmSync(directory, { recursive: true, force: true });
	}
}
