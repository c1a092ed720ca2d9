import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { publishedPackages } from '../pack/package-files.ts';
import { inInstallOrder } from './publish.ts';

test('every package is published once, after those that it needs', () => {
	const packages = publishedPackages(fileURLToPath(new URL('../..', import.meta.url)));
	const published: string[] = [];
	for (const { name, needs } of inInstallOrder(packages)) {
		for (const need of needs) assert.ok(published.includes(need), `${name} before ${need}`);
		published.push(name);
	}
	assert.deepEqual(published.sort(), packages.map(({ name }) => name).sort());
});
