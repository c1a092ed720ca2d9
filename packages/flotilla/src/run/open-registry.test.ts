import assert from 'node:assert/strict';
import { test } from 'node:test';
import { staticRegistry } from '../host/registry.ts';
import type { TransportOptions } from '../transport/discovery/peers.ts';
import { checkRegistry } from './open-registry.ts';

function problemOf(transport: TransportOptions, isEmbedded = false): string | undefined {
	try {
		checkRegistry(transport, isEmbedded);
		return undefined;
	} catch (error) {
		return (error as Error).message;
	}
}

test('a process that no other could find is rejected', () => {
	assert.match(
		problemOf({}, true) ?? '',
		/^FLOTILLA_CONFIGURATION: .* neither a 'registry' nor a database server/,
	);
	for (const host of ['0.0.0.0', '::']) {
		assert.match(problemOf({ listen: { host, port: 7400 } }) ?? '', /address of this machine/);
	}
	for (const weight of [0, -1, Number.NaN]) assert.match(problemOf({ weight }) ?? '', /above 0/);
	assert.equal(problemOf({ listen: { host: '10.0.0.4', port: 0 }, weight: 0.1 }), undefined);
	const registry = staticRegistry({});
	assert.equal(problemOf({ registry, listen: { host: '0.0.0.0', port: 7400 } }, true), undefined);
});
