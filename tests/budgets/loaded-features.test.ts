import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Loaded } from './hello.ts';

/** The optional code that each entry point may load. The others load none. */
const needed: Readonly<Record<string, readonly string[]>> = {
	'flotilla/byzantine': ['byzantine', 'consensus', 'consensus protocols'],
	'flotilla/connectors': ['connectors'],
	'flotilla/crdt': ['crdt'],
	'flotilla/event-sourcing': ['event-sourcing'],
	'flotilla/internal/connectors': ['connectors'],
	'flotilla/internal/replication': ['consensus', 'consensus protocols', 'replication'],
	'flotilla/internal/shards': ['shards'],
	'flotilla/locks': ['locks'],
	'flotilla/shards': ['shards'],
	'flotilla/projections': ['projections'],
	'flotilla/replication': ['consensus', 'consensus protocols', 'replication'],
	'flotilla/bucket': ['bucket'],
	'flotilla/sessions': ['sessions'],
	// For `given()`.
	'flotilla/testing': ['event-sourcing'],
};
const alwaysOn = ['events', 'event-streaming', 'jobs', 'sagas', 'two-phase-commit'];

const manifest = readFileSync(
	new URL('../../packages/flotilla/package.json', import.meta.url),
	'utf8',
);
const names = Object.keys(JSON.parse(manifest).exports).map((path) => `flotilla${path.slice(1)}`);
const printed = execFileSync(
	process.execPath,
	['--conditions=flotilla-src', `${import.meta.dirname}/hello.ts`, ...names],
	{ encoding: 'utf8', stdio: 'pipe', maxBuffer: 16 * 1024 * 1024 },
);
const { hello, withTable, entryPoints }: Loaded = JSON.parse(printed);

function optionalCodeIn(urls: readonly string[]): readonly string[] {
	const parts = urls.flatMap((url) => {
		if (/\/protocols\/src\/(?:raft|paxos|pbft)\//.test(url)) return 'consensus protocols';
		if (url.includes('/protocols/src/crdt')) return 'crdt';
		// The admin client knows the contracts of all features, which have no behaviour.
		if (url.endsWith('/admin-contract.ts')) return [];
		return /\/flotilla\/src\/features\/([\w-]+)\//.exec(url)?.[1] ?? [];
	});
	return [...new Set(parts)].filter((part) => !alwaysOn.includes(part)).sort();
}

test('a hello world loads no consensus and no optional feature', (t) => {
	t.diagnostic(`${hello.length} modules; ${withTable.length} with a table`);
	assert.ok(hello.length > 100, 'the count misses modules');
	assert.deepEqual(optionalCodeIn(withTable), []);
	assert.deepEqual(
		withTable.filter((url) => /\/contract\/(?:compatibility|openapi|asyncapi)/.test(url)),
		[],
	);
});

test('an entry point loads no optional feature but its own', () => {
	for (const name of names) {
		assert.deepEqual(optionalCodeIn(entryPoints[name] ?? []), needed[name] ?? [], name);
	}
});
